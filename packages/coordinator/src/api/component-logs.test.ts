import { expect, it, vi } from 'vitest'
import type { ForAgent, FromAgent, LogLine } from '@drover/protocol'
import { call } from '@drover/test/kit/coordinator/call.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'

const world = useSite()
const ask = (path: string) => call(world.coordinator, `GET /api/v1/${path}`, { token: world.admin })

/** Makes a host's agent support component log searches and reply to each one immediately with `found`. */
const answers = (
  { id }: ScriptedHost,
  found: Omit<FromAgent<'logs.found'>, 're'>,
): ForAgent<'logs.search'>[] => {
  const { hub, handlers } = world.coordinator
  const session = hub.session(id)
  if (session === undefined) throw new Error("the host isn't connected")
  session.hello.takes = ['logs.search']
  const asked: ForAgent<'logs.search'>[] = []
  const { send } = session
  Object.assign(session, {
    send: async (t: string, body: unknown) => {
      if (t !== 'logs.search') return send(t, body)
      const question = body as ForAgent<'logs.search'>
      asked.push(question)
      await handlers['logs.found'](session, { re: question.id, ...found }, { id: 'f', waitedMs: 0 })
    },
  })
  return asked
}

const line = (at: number): LogLine => ({ at, text: `line ${String(at)}`, kind: 'sure' })
const end = { more: false, begins: null }

it('merges the log lines of all hosts, and lists outdated or unreachable hosts without waiting for them', async () => {
  await world.begin()
  await world.until('done')
  const [one, two] = world.site.hosts
  const asked = answers(one, { lines: [line(1), line(2)], end })
  const old = await ask('clusters/home/logs/kubelet?since=3600&lines=50')
  expect(old.json).toMatchObject({
    component: 'kubelet',
    lines: [{ at: 1, host: 'node-1', text: 'line 1', sure: true }, { at: 2 }],
    missing: [{ host: 'node-2', said: { code: 'log.old' } }],
  })
  expect(asked).toMatchObject([{ component: 'kubelet', sinceS: 3600, lines: 50 }])
  world.coordinator.hub.disconnect(two.id)
  const silent = await ask('clusters/home/logs/kubelet')
  expect(silent.json).toMatchObject({ missing: [{ host: 'node-2', said: { code: 'log.silent' } }] })
  const ofServers = await ask('clusters/home/logs/etcd')
  expect(ofServers.json).toMatchObject({ lines: [{}, {}], missing: [] })
})

it("times out on a host that doesn't reply, and returns the logs of a single host", async () => {
  const [one] = world.site.hosts
  answers(one, { lines: [], end: null })
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const late = ask('hosts/node-1/logs/k3s')
  await vi.waitFor(() => expect(world.coordinator.context.questions.size).toBe(1))
  vi.advanceTimersByTime(10_000)
  vi.useRealTimers()
  expect((await late).json).toMatchObject({ lines: [], missing: [{ said: { code: 'log.late' } }] })
  answers(one, { lines: [line(1)], end })
  expect((await ask('hosts/node-1/logs/k3s')).json).toMatchObject({
    lines: [{ host: 'node-1' }],
    missing: [],
  })
  expect((await ask('hosts/node-1/logs/nothing')).status).toBe(400)
  expect((await ask('clusters/nowhere/logs/k3s')).json['code']).toBe('resource.unknown')
})
