import { createMessage } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { buildLabelledHosts, buildPlanResponse } from '@drover/test/kit/cli/plan-response.ts'
import { expect, it } from 'vitest'
import { applyPlan } from './apply-plan.ts'

const said = createMessage('finding.web-port', { host: 'nas', port: 'tcp/80' })

/** Returns what happens first after the user has said yes to the overview. */
const firstAction = async (level: 'asks' | 'note', coveredWarnings: readonly string[] | 'all') => {
  const fake = createFakeIo()
  const actions: string[] = []
  const record = (action: string) => (actions.push(action), Promise.reject(new Error('far enough')))
  const io = { ...fake, ask: record, client: () => ({ call: record }) }
  const progress = { io, stage: () => {}, pause: () => {}, resume: () => {} }
  const plan = {
    ...buildPlanResponse(buildLabelledHosts(1, 0), buildSpec({ servers: { count: 1 } })),
    findings: [{ level, said, on: [] }],
  }
  const approval = { plan, file: 'home.yaml', files: [], isApproved: true, coveredWarnings }
  await expect(applyPlan({ progress, ifInterrupted: () => {} }, io, approval)).rejects.toThrow('far enough')
  return actions[0]
}

it.each([
  ['a warning that the overview lacked is asked about', { level: 'asks', covered: [] }, /new warning/],
  [
    'a warning that the overview gave needs no second question',
    { level: 'asks', covered: ['finding.web-port'] },
    /approve$/,
  ],
  ['--yes covers every warning', { level: 'asks', covered: 'all' }, /approve$/],
  ['a notice needs no question', { level: 'note', covered: [] }, /approve$/],
] as const)('%s', async (_, { level, covered }, action) => {
  expect(await firstAction(level, covered)).toMatch(action)
})
