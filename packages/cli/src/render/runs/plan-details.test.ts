import { createMessage, type PlanResponse } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { SAMPLE_PLAN } from '@drover/test/kit/cli/fixtures.ts'
import { buildLabelledHosts, buildPlanResponse } from '@drover/test/kit/cli/plan-response.ts'
import { expect, it } from 'vitest'
import { renderPlanDetails } from './plan-details.ts'
import { renderPlanSummary } from './plan-summary.ts'

type Step = PlanResponse['phases'][number]['lines'][number]

const step = (host: string, more: object): Step =>
  ({ ...SAMPLE_PLAN.phases[0]?.lines[0], host, class: 'prepare', waits: [], touches: [], ...more }) as Step
const planOf = (phases: readonly Step[][], more: Partial<PlanResponse> = {}): PlanResponse => ({
  ...SAMPLE_PLAN,
  phases: phases.map((lines) => ({ lines, waits: [] })),
  ...more,
})
const stepsIn = (text: string): readonly string[] =>
  (text.match(/(?<=^ *)\d+ {2}.*/gm) ?? []).map((line) =>
    line.replace(/ +why: .*/, '').replaceAll(/ +/g, ' '),
  )

it('a plan starts with the diff of the spec, and --steps prints an equal file diff once', () => {
  const touches = [{ what: 'file', name: '/a.yaml', how: 'changed', diff: 0 }]
  const plan = planOf([[step('a', { touches }), step('b', { touches })]], {
    diffs: {
      spec: [{ name: 'spec', lines: [' options:', '+  debug: true'], omitted: 0 }],
      files: [{ name: '/a.yaml', lines: ['+debug: true'], omitted: 2 }],
    },
  })
  for (const render of [renderPlanSummary, renderPlanDetails])
    expect(render(plan, 0)).toMatch(/^Plan for .*\n+Changes to the spec\n {2}options:\n\+ {3}debug: true\n\n/)
  expect(renderPlanDetails(plan, 0).match(/(?<=^ {8}).*/gm)).toEqual([
    'changes file /a.yaml',
    '  + debug: true',
    '    … 2 lines not shown',
    'changes file /a.yaml (same diff as on a)',
  ])
})

it.each([[[], 'The spec is unchanged.']])('a plan whose spec diff is %j says "%s"', (spec, text) =>
  expect(renderPlanSummary({ ...SAMPLE_PLAN, diffs: { spec, files: [] } }, 0).split('\n')[1]).toBe(text),
)

it.each(['server', 'agent'] as const)(
  'both forms list each uncordon of a %s before the next drain',
  (role) => {
    const hosts = ['a', 'b', 'c']
    const plan = planOf(
      hosts.flatMap((host) => [
        [
          step('s', {
            kind: 'node.drain',
            class: 'disrupt',
            does: createMessage('step.node.drain', { host }),
          }),
        ],
        [step(host, { class: role === 'server' ? 'membership' : 'prepare' })],
        [step('s', { kind: 'node.uncordon', does: createMessage('step.node.uncordon', { host }) })],
      ]),
      { roles: hosts.map((host) => ({ host, role, ip: '', iface: '' })) },
    )
    const steps = stepsIn(renderPlanSummary(plan, 0))
    expect(steps.map((line) => line.split(' ')[2]).join()).toBe(
      hosts.map(() => 'drain,start,uncordon').join(),
    )
    expect(stepsIn(renderPlanDetails(plan, 0))).toEqual(steps)
  },
)

it('--steps lists every step once, under the number that it has in the summary', () => {
  const spec = buildSpec({ servers: { count: 3 }, firewall: { admins: ['192.168.0.0/16'] } })
  const plan = buildPlanResponse(buildLabelledHosts(3, 2), spec)
  const [short, long] = [renderPlanSummary, renderPlanDetails].map((render) =>
    stepsIn(render(plan, 0)).map((line) => Number.parseInt(line)),
  )
  expect(renderPlanDetails(plan, 0)).toMatch(/hosts take this step in \d batches/)
  expect([...new Set(long)]).toEqual(short)
  expect(long).toHaveLength(plan.phases.flatMap(({ lines }) => lines).length)
})
