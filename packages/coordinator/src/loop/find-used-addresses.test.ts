import type { ForAgent, FromAgent } from '@drover/protocol'
import { answerProbes } from '@drover/test/kit/coordinator/answer-probes.ts'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost, type ScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'

type Outcome = FromAgent<'probed'>['results'][number]['outcome']

const SPEC = `cluster: home
k3s: { version: v1.36.2+k3s1 }
servers: { names: [one] }
vip: { address: 10.0.0.50, by: keepalived }
`
const held = {} as { coordinator: TestCoordinator; one: ScriptedHost }
beforeEach(async () => {
  held.coordinator = await startTestCoordinator()
  held.one = makeScriptedHost({ name: 'one', ip: '10.0.0.11', labels: {} })
  await enrolHost(held.coordinator, held.one)
})
afterEach(() => held.coordinator.remove())

const asked = (): readonly ForAgent<'probe'>[] =>
  (held.coordinator.hub.sent.get(held.one.id) ?? [])
    .filter(({ t }) => t === 'probe')
    .map(({ body }) => body as ForAgent<'probe'>)

const planned = async (outcome: Outcome, spec = SPEC): Promise<readonly string[]> => {
  const { coordinator, one } = held
  one.witness = () => outcome
  const plan = call(coordinator, 'POST /api/v1/clusters/home/forecast', {
    token: await coordinator.token('operator'),
    body: { spec },
  })
  while (asked().length === 0) await new Promise((resolve) => void setTimeout(resolve, 5))
  await answerProbes(coordinator, one)
  const { findings } = (await plan).json as { findings: { level: string; said: { code: string } }[] }
  return findings.filter(({ said }) => /(?:vip|pool)-used/.test(said.code)).map(({ level }) => level)
}

it.each<[Outcome, readonly string[]]>([
  ['unreachable', []],
  ['refused', ['fatal']],
  ['open', ['fatal']],
  ['timeout', ['asks']],
])('probes a new virtual IP and sets the finding level for the outcome %s', async (outcome, levels) => {
  expect(await planned(outcome)).toEqual(levels)
  expect(asked()).toMatchObject([
    { from: '10.0.0.11', targets: [{ host: held.one.id, ip: '10.0.0.50', port: 6443 }] },
  ])
  expect(held.coordinator.context.world.dialled.size).toBe(0)
})

it("probes every address of a pool, but none outside the server's subnet", async () => {
  const pools = 'addons: [{ name: metallb, pool: [10.0.0.100-10.0.0.150, 10.0.9.0/24] }]'
  expect(await planned('refused', SPEC.replace(/^vip.*/m, pools))).toEqual(['fatal'])
  expect(asked().map(({ targets }) => [targets[0]?.ip, targets.at(-1)?.ip])).toEqual([
    ['10.0.0.100', '10.0.0.131'],
    ['10.0.0.132', '10.0.0.150'],
  ])
})
