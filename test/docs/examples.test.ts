import { describe, expect, it } from 'vitest'
import { ClusterSpecSchema, formatMessage } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { parse } from 'yaml'
import { buildPlan } from '../../packages/coordinator/src/core/reconciler/build-plan.ts'
import { buildPlannerInput } from '../kit/builders/planner-input.ts'
import { hostsFor } from './example-hosts.ts'
import { codeBlocksOf, globRepoFiles, readPage, readPages } from './pages.ts'

describe.each(globRepoFiles('deploy/examples/*.yaml'))('example spec %s', (path) => {
  const parsed = parseSpec(readPage(path).text)

  it('the example spec parses without errors', () => {
    expect(parsed.faults).toEqual([])
  })

  it('the example spec produces a plan that starts k3s, with no warnings or errors', () => {
    if (parsed.spec === null) throw new Error('it does not parse')
    const { input, ...chosen } = buildPlannerInput({ hosts: hostsFor(parsed.spec), spec: parsed.spec })
    const plan = buildPlan(input, chosen)
    expect(
      plan.findings
        .filter(({ level }) => level !== 'note')
        .map(({ said: message }) => formatMessage(message)),
    ).toEqual([])
    expect(plan.phases.flatMap((phase) => phase.lines.map(({ action }) => action.kind)).toSorted()).toContain(
      'k3s.start',
    )
  })
})

describe('spec snippets in the docs', () => {
  const pieces = readPages()
    .flatMap(codeBlocksOf)
    .filter((block) => block.info === 'yaml')
    .map((block) => [`${block.page}:${String(block.line)}`, block.body.join('\n')] as const)

  it.each(pieces)('the YAML snippet in the docs at %s matches the spec schema', (_at, text) => {
    const fullSpec = {
      cluster: 'home',
      k3s: { version: 'v1.36.2+k3s1' },
      servers: {},
      ...(parse(text) as object),
    }
    // The CLI sends the files that a spec names, and the parser puts their content in its place.
    const inlined = JSON.stringify(fullSpec)
      .replaceAll(/"values":"[^"]+\.yaml"/g, '"values":{}')
      .replaceAll(/"from":("[^"]+\.(?:yaml|conf|toml|pem|crt)")/g, '"from":$1,"content":"text"')
    const issues = ClusterSpecSchema.safeParse(JSON.parse(inlined)).error?.issues ?? []
    // Only the parser knows the short forms.
    expect(issues.length === 0 || parseSpec(JSON.stringify(fullSpec)).spec !== null ? [] : issues).toEqual([])
  })
})
