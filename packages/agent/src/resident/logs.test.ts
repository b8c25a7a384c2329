import { type ToAgentBody, type LogLine, TO_COORDINATOR_SCHEMAS } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { LogSources } from '../host/log-sources.ts'
import { searchLogs } from './logs.ts'

const NOW = 1_780_000_000_000
const etcd = (text: string): string => `{"level":"info","msg":"${text}"}`

/** Journal entries as pairs of age in seconds and text. */
type FakeJournal = readonly (readonly [ago: number, text: string])[]

const hostWith = (
  journal: FakeJournal,
  more: Partial<LogSources> & { readonly containerd?: string } = {},
): LogSources & { readonly asked: (readonly string[])[] } => {
  const asked: (readonly string[])[] = []
  const { containerd } = more
  return {
    asked,
    read: async () => ({ code: 0, stdout: '', stderr: '', timedOut: false }),
    list: async () => [],
    keepsJournal: () => true,
    tail: async () => (containerd === undefined ? null : { text: containerd, isComplete: true }),
    lines: async (_tool, args, take) => {
      asked.push(args)
      const since = Number(args.find((arg) => arg.startsWith('--since=@'))?.slice('--since=@'.length) ?? 0)
      const lines = journal
        .map(([ago, text]) => ({ at: NOW - ago * 1000, text }))
        .filter(({ at }) => at >= since * 1000)
        .map(({ at, text }) => JSON.stringify({ __REALTIME_TIMESTAMP: String(at * 1000), MESSAGE: text }))
      const isComplete = (args.includes('-r') ? lines.toReversed() : lines).every(take)
      return { end: isComplete ? 'complete' : 'enough', stderr: '' }
    },
    ...more,
  }
}

const search = async (host: LogSources, asked: Partial<ToAgentBody<'logs.search'>> = {}) => {
  const request = { id: 'q', component: 'etcd', sinceS: null, lines: 100, bytes: 1_000_000 } as const
  const chunks = await searchLogs(host, { ...request, ...asked }, NOW)
  for (const chunk of chunks) {
    expect(Buffer.byteLength(JSON.stringify(chunk))).toBeLessThan(32_768)
    expect(TO_COORDINATOR_SCHEMAS['logs.found'].safeParse(chunk).success).toBe(true)
  }
  expect(chunks.map(({ end }) => end !== null)).toEqual([...chunks.slice(1).map(() => false), true])
  return { lines: chunks.flatMap(({ lines }) => lines), end: chunks.at(-1)?.end }
}

const ages = (lines: readonly LogLine[]): readonly number[] => lines.map(({ at }) => (NOW - at) / 1000)

describe('searchLogs', () => {
  const journal: FakeJournal = [
    [90, etcd('one')],
    [80, 'time="2026-11-21T09:38:21Z" level=info msg="of k3s"'],
    [70, etcd('two')],
    [60, etcd('three')],
  ]

  it("returns a component's last lines, oldest first, and reports whether there are more", async () => {
    const host = hostWith(journal)
    const { lines, end } = await search(host)
    expect([ages(lines), end]).toEqual([[90, 70, 60], { more: false, begins: null }])
    expect(host.asked[0]).toEqual(expect.arrayContaining(['k3s.service', 'k3s-agent.service', '-r']))
    const two = await search(host, { lines: 2 })
    expect([ages(two.lines), two.end]).toEqual([[70, 60], { more: true, begins: null }])
    expect(ages((await search(host, { bytes: 1 })).lines)).toEqual([60])
  })

  it("a log search reports where journald's logs begin if that is after the requested start", async () => {
    const begin = (why: string) => ({ more: false, begins: { at: NOW - 90_000, why } })
    expect((await search(hostWith(journal), { sinceS: 3600 })).end).toEqual(begin('age'))
    expect((await search(hostWith(journal), { sinceS: 75 })).end).toEqual({ more: false, begins: null })
    const lost = hostWith(journal, { keepsJournal: () => false })
    expect((await search(lost)).end).toEqual(begin('boot'))
    expect((await search(lost, { sinceS: 3600 })).end).toEqual(begin('boot'))
  })

  it('a log search masks tokens and PEM key lines, and loses no line of a long log', async () => {
    const key = 'MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj'
    const texts = [etcd(`token=K10${'a'.repeat(64)}::server:verysecret`), key]
    const { lines } = await search(hostWith(texts.map((text, at) => [9 - at, text] as const)))
    expect(lines.map(({ text }) => text).join()).not.toMatch(/verysecret|MIIE/)
    const long = Array.from({ length: 3000 }, (_, at) => [9000 - at, etcd('ü"'.repeat(at % 300))] as const)
    expect((await search(hostWith(long), { lines: 9999, bytes: 10 ** 7 })).lines.length).toBe(3000)
  })

  it("reads containerd's own log file and reports when older lines were rotated away", async () => {
    const line = (ago: number): string =>
      `time="${new Date(NOW - ago * 1000).toISOString()}" level=info msg="${String(ago)}"\n`
    const containerd = `${line(90)}goes on\n${line(60)}`
    const host = hostWith([], { containerd })
    const all = await search(host, { component: 'containerd' })
    expect([ages(all.lines), all.end]).toEqual([[90, 90, 60], { more: false, begins: null }])
    const recent = await search(host, { component: 'containerd', sinceS: 70 })
    expect([ages(recent.lines), recent.end]).toEqual([[60], { more: false, begins: null }])
    const rotated = hostWith([], {
      containerd,
      list: async () => ['containerd-2026.log.gz', 'containerd.log'],
    })
    expect((await search(rotated, { component: 'containerd', sinceS: 3600 })).end).toEqual({
      more: false,
      begins: { at: NOW - 90_000, why: 'file' },
    })
    expect(await search(hostWith([]), { component: 'containerd' })).toEqual({
      lines: [],
      end: { more: false, begins: null },
    })
  })

  it("returns journalctl's error output as a log line", async () => {
    const broken = hostWith([], { lines: async () => ({ end: 'complete', stderr: 'No journal files\n' }) })
    expect((await search(broken)).lines).toMatchObject([{ text: 'No journal files' }])
  })
})

it('a log search masks the named secrets that the host was given', async () => {
  const text = `${Buffer.from('planted value').toString('base64')}\n`
  const host = hostWith([[1, etcd('got planted value')]], { tail: async () => ({ text, isComplete: true }) })
  expect((await search(host)).lines.map((line) => line.text)).toEqual([etcd('got [secret]')])
})
