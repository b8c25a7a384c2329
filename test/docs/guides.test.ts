import { describe, expect, it } from 'vitest'
import { globRepoFiles, readPage } from './pages.ts'

const adding = globRepoFiles('docs/contributing/add-a-*.md')
const decisions = globRepoFiles('docs/adr/*.md')

describe('contributor guides', () => {
  it('contributor guides cover adding a check, host fact, API route, planner rule, scenario and step', () => {
    expect(adding.map((path) => path.slice('docs/contributing/add-a-'.length))).toEqual([
      'check.md',
      'fact.md',
      'route.md',
      'rule.md',
      'scenario.md',
      'step.md',
    ])
  })

  it.each(adding)(
    'the contributor guide %s has at most 50 lines and three to six checklist items',
    (path) => {
      const { text } = readPage(path)
      const boxes = text.match(/^- \[ \] /gm) ?? []
      expect(boxes.length).toBeGreaterThan(2)
      expect(boxes.length).toBeLessThanOrEqual(6)
      expect(text.split('\n').length).toBeLessThanOrEqual(50)
    },
  )
})

describe('architecture decision records', () => {
  it('ADRs are numbered without gaps and linked from the docs index', () => {
    const map = readPage('docs/README.md').text
    expect(decisions.map((path) => path.slice('docs/adr/'.length, 'docs/adr/'.length + 4))).toEqual(
      decisions.map((_, at) => String(at + 1).padStart(4, '0')),
    )
    expect(decisions.filter((path) => !map.includes(`](${path.slice('docs/'.length)})`))).toEqual([])
  })

  it.each(decisions)('the ADR %s is one page with Context, Decision and Consequences sections', (path) => {
    const { text } = readPage(path)
    expect([...text.matchAll(/^## (.+)$/gm)].map(([, title]) => title)).toEqual([
      'Context',
      'Decision',
      'Consequences',
    ])
    expect(text).toMatch(new RegExp(`^# ${path.slice('docs/adr/'.length, 'docs/adr/'.length + 4)}\\. `))
    expect(text.split('\n').length).toBeLessThanOrEqual(60)
  })
})
