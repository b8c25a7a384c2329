import { STEPS } from '@drover/protocol'
import { SAMPLE_PLAN } from '@drover/test/kit/cli/fixtures.ts'
import { expect, it } from 'vitest'
import { renderPlanSummary } from './plan-summary.ts'

const { describe, example } = STEPS['binary.install']
const MINE = [{ path: 'bin/k3s', version: example.version, sha256: example.sha256 }]

it.each([
  ['cache', MINE, `k3s v1.36.2+k3s1 comes from your file bin/k3s, with SHA-256 ${example.sha256}`],
  ['cache', MINE.map((file) => ({ ...file, version: 'v1.35.1+k3s1' })), undefined],
  ['release', MINE, "Your file isn't used"],
  ['release', [], undefined],
] as const)('a plan with the origin %s says where k3s comes from (%#)', (origin, given, line) => {
  const does = describe({ ...example, origin })
  const phases = SAMPLE_PLAN.phases.map((phase) => ({
    ...phase,
    lines: phase.lines.map((one) => ({ ...one, kind: 'binary.install', does })),
  }))
  const text = renderPlanSummary({ ...SAMPLE_PLAN, phases }, 0, given)
  expect(text.match(/^k3s .* comes from .*|^Your file isn't used/gm)).toEqual(
    line === undefined ? null : [line],
  )
})
