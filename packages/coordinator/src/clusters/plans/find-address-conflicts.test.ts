import type { ToAgentBody, ToCoordinatorBody } from '@drover/protocol'
import { answerPortProbes } from '@drover/test/kit/coordinator/answer-probes.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'

type Outcome = ToCoordinatorBody<'probed'>['results'][number]['outcome']

const SPEC = `cluster: home
k3s: { version: v1.36.2+k3s1 }
servers: { names: [one] }
vip: { address: 10.0.0.50, by: keepalived }
`
const fixture = {} as { coordinator: TestCoordinator; one: ScriptedHost }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.one = makeScriptedHost({ name: 'one', ip: '10.0.0.11', labels: {} })
  await enrolHost(fixture.coordinator, fixture.one)
})
afterEach(() => fixture.coordinator.remove())

const sentProbes = (): readonly ToAgentBody<'probe'>[] =>
  (fixture.coordinator.hub.sent.get(fixture.one.id) ?? [])
    .filter(({ t }) => t === 'probe')
    .map(({ body }) => body as ToAgentBody<'probe'>)

const findingLevels = async (outcome: Outcome, spec = SPEC): Promise<readonly string[]> => {
  const { coordinator, one } = fixture
  one.probeOutcome = () => outcome
  const plan = callApi(coordinator, 'POST /api/v1/clusters/home/forecast', {
    token: await coordinator.token('operator'),
    body: { spec },
  })
  while (sentProbes().length === 0) await new Promise((resolve) => void setTimeout(resolve, 5))
  await answerPortProbes(coordinator, one)
  const { findings } = (await plan).json as { findings: { level: string; said: { code: string } }[] }
  return findings
    .filter(({ said: message }) => /(?:vip|pool)-used/.test(message.code))
    .map(({ level }) => level)
}

it.each<[Outcome, readonly string[]]>([
  ['unreachable', []],
  ['refused', ['fatal']],
  ['open', ['fatal']],
  ['timeout', ['asks']],
])(
  'planning probes a new virtual IP, and reports the right severity when the outcome is %s',
  async (outcome, levels) => {
    expect(await findingLevels(outcome)).toEqual(levels)
    expect(sentProbes()).toMatchObject([
      { from: '10.0.0.11', targets: [{ host: fixture.one.id, ip: '10.0.0.50', port: 6443 }] },
    ])
    expect(fixture.coordinator.context.pendingQueries.size).toBe(0)
  },
)

it("planning probes every address of a MetalLB pool, but none outside the server's subnet", async () => {
  const pools = 'addons: [{ name: metallb, pool: [10.0.0.100-10.0.0.150, 10.0.9.0/24] }]'
  expect(await findingLevels('refused', SPEC.replace(/^vip.*/m, pools))).toEqual(['fatal'])
  expect(sentProbes().map(({ targets }) => [targets[0]?.ip, targets.at(-1)?.ip])).toEqual([
    ['10.0.0.100', '10.0.0.131'],
    ['10.0.0.132', '10.0.0.150'],
  ])
})
