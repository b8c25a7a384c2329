import type { ToAgentBody } from '@drover/protocol'
import { answerPortProbes } from '@drover/test/kit/coordinator/answer-probes.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'

const spec = (datastore: 'etcd' | 'sqlite'): string => `cluster: home
k3s: { version: v1.36.2+k3s1 }
datastore: ${datastore}
servers: { names: [${datastore === 'etcd' ? 'one, two, three' : 'one'}] }
network: { node: 10.0.0.0/24 }
`

const fixture = {} as { coordinator: TestCoordinator; hosts: readonly ScriptedHost[]; operator: string }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.operator = await fixture.coordinator.token('operator')
  fixture.hosts = ['one', 'two', 'three'].map((name, at) =>
    makeScriptedHost({ name, ip: `10.0.0.1${String(at + 1)}`, labels: {} }),
  )
  for (const host of fixture.hosts) await enrolHost(fixture.coordinator, host)
})
afterEach(() => fixture.coordinator.remove())

const plan = (datastore: 'etcd' | 'sqlite'): ReturnType<typeof callApi> =>
  callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', {
    token: fixture.operator,
    body: { spec: spec(datastore) },
  })
const sentProbes = (host: ScriptedHost): readonly ToAgentBody<'probe'>[] =>
  (fixture.coordinator.hub.sent.get(host.id) ?? [])
    .filter(({ t }) => t === 'probe')
    .map(({ body }) => body as ToAgentBody<'probe'>)
const rttOf = ({ id }: ScriptedHost): Readonly<Record<string, number>> =>
  fixture.coordinator.context.state.hosts.get(id)?.inventory.rttUs ?? {}
const answers = async (hosts: readonly ScriptedHost[]): Promise<void> => {
  while (hosts.some((host) => sentProbes(host).length === 0))
    await new Promise((resolve) => void setTimeout(resolve, 5))
  for (const host of hosts) await answerPortProbes(fixture.coordinator, host)
}

it('measures round trips between etcd servers from their node addresses, and only once', async () => {
  await Promise.all([plan('etcd'), answers(fixture.hosts)])
  const [one, two, three] = fixture.hosts
  for (const host of fixture.hosts) {
    const others = fixture.hosts.filter((other) => other !== host)
    expect(sentProbes(host)).toMatchObject([{ from: host.ip, tries: 10 }])
    expect(new Set(sentProbes(host)[0]?.targets.map(({ ip }) => ip))).toEqual(
      new Set(others.map(({ ip }) => ip)),
    )
    expect(rttOf(host)).toEqual(Object.fromEntries(others.map(({ id }) => [id, 400])))
  }
  await plan('etcd')
  expect([one, two, three].map((host) => (host === undefined ? 0 : sentProbes(host).length))).toEqual([
    1, 1, 1,
  ])
  expect(fixture.coordinator.context.pendingQueries.size).toBe(0)
})

it('measures no round trips for a SQLite cluster', async () => {
  await plan('sqlite')
  expect(fixture.hosts.flatMap(sentProbes)).toEqual([])
})

it('ignores a probe result from the wrong host or for a finished probe', async () => {
  const [one, two] = fixture.hosts
  if (one === undefined || two === undefined) throw new Error('no hosts')
  const planned = plan('etcd')
  while (sentProbes(one).length === 0) await new Promise((resolve) => void setTimeout(resolve, 5))
  const session = fixture.coordinator.hub.session(two.id)
  const [probe] = sentProbes(one)
  if (session === undefined || probe === undefined) throw new Error('not asked')
  const results = [{ host: one.id, ip: one.ip, port: 22, outcome: 'open' as const, connectUs: 1 }]
  await fixture.coordinator.handlers.probed(session, { id: probe.id, results }, { id: 'p', waitedMs: 0 })
  expect(rttOf(two)).toEqual({})
  await Promise.all([planned, answers(fixture.hosts)])
  await fixture.coordinator.handlers.probed(session, { id: probe.id, results }, { id: 'q', waitedMs: 0 })
  expect(rttOf(two)).not.toMatchObject({ [one.id]: 1 })
})
