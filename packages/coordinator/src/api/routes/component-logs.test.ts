import { expect, it, vi } from 'vitest'
import type { ToAgentBody, ToCoordinatorBody, LogLine } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'

const fixture = useSite()
const get = (path: string) => callApi(fixture.coordinator, `GET /api/v1/${path}`, { token: fixture.admin })

/** Makes a host's agent support component log searches and reply to each one immediately with `found`. */
const stubLogSearch = (
  { id }: ScriptedHost,
  found: Omit<ToCoordinatorBody<'logs.found'>, 're'>,
): ToAgentBody<'logs.search'>[] => {
  const { hub, handlers } = fixture.coordinator
  const session = hub.session(id)
  if (session === undefined) throw new Error("the host isn't connected")
  const asked: ToAgentBody<'logs.search'>[] = []
  const { send } = session
  Object.assign(session, {
    send: async (t: string, body: unknown) => {
      if (t !== 'logs.search') return send(t, body)
      const question = body as ToAgentBody<'logs.search'>
      asked.push(question)
      await handlers['logs.found'](session, { re: question.id, ...found }, { id: 'f', waitedMs: 0 })
    },
  })
  return asked
}

const line = (at: number): LogLine => ({ at, text: `line ${String(at)}`, kind: 'sure' })
const end = { more: false, begins: null }

it("a cluster's log query returns lines without waiting for outdated or offline hosts, and lists those", async () => {
  await fixture.startRun()
  await fixture.until('done')
  const [one, two] = fixture.site.hosts
  const asked = stubLogSearch(one, { lines: [line(1), line(2)], end })
  fixture.coordinator.hub.connect(two.id, { takes: ['logs.search'] })
  const old = await get('clusters/home/logs/kubelet?since=3600&lines=50')
  expect(old.json).toMatchObject({
    component: 'kubelet',
    lines: [{ at: 1, host: 'node-1', text: 'line 1', sure: true }, { at: 2 }],
    missing: [{ host: 'node-2', said: { code: 'finding.old-agents' } }],
  })
  expect(asked).toMatchObject([{ component: 'kubelet', sinceS: 3600, lines: 50 }])
  fixture.coordinator.hub.disconnect(two.id)
  const silent = await get('clusters/home/logs/kubelet')
  expect(silent.json).toMatchObject({ missing: [{ host: 'node-2', said: { code: 'log.silent' } }] })
  const ofServers = await get('clusters/home/logs/etcd')
  expect(ofServers.json).toMatchObject({ lines: [{}, {}], missing: [] })
})

it("a host's log query times out if the host doesn't reply, and returns its lines if it does", async () => {
  const [one] = fixture.site.hosts
  stubLogSearch(one, { lines: [], end: null })
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const late = get('hosts/node-1/logs/k3s')
  await vi.waitFor(() => expect(fixture.coordinator.context.pendingQueries.size).toBe(1))
  vi.advanceTimersByTime(10_000)
  vi.useRealTimers()
  expect((await late).json).toMatchObject({ lines: [], missing: [{ said: { code: 'log.late' } }] })
  stubLogSearch(one, { lines: [line(1)], end })
  expect((await get('hosts/node-1/logs/k3s')).json).toMatchObject({
    lines: [{ host: 'node-1' }],
    missing: [],
  })
  expect((await get('hosts/node-1/logs/nothing')).status).toBe(400)
  expect((await get('clusters/nowhere/logs/k3s')).json['code']).toBe('resource.unknown')
})
