import { describe, expect, it } from 'vitest'
import { globRepoFiles, readPage } from './pages.ts'

/** The sections of the contributor guide, each with its title and complete text. */
const checklists = readPage('docs/contributing/extend.md')
  .text.split(/^(?=## )/m)
  .slice(1)
  .map((text) => ({ title: text.slice('## '.length, text.indexOf('\n')), text: `${text.trimEnd()}\n` }))
const decisions = globRepoFiles('docs/adr/*.md')

describe('contributor guide', () => {
  it('the contributor guide covers adding a step, host fact, planner rule, scenario, check, condition and API route', () => {
    expect(checklists.map(({ title }) => title)).toEqual([
      'Add a step',
      'Add a fact',
      'Add a planner rule',
      'Add a scenario',
      'Add a host check',
      'Add a condition',
      'Add a route',
    ])
  })

  it.each(checklists)(
    'the section $title has at most 50 lines and three to six checklist items',
    ({ text }) => {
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
