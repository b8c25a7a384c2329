import {
  DEFAULT_REPORTED_FACTS,
  etcdStaleAfterMs,
  STALE_AFTER_MS,
  type HostFactsMessage,
  type NodeListReport,
} from '@drover/protocol'
import { factsDigest } from '@drover/protocol/node'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { HostPollResult } from '../../facts/read-facts.ts'
import { type FactsReporter, startFactsReporter } from './facts-reporter.ts'

const none: HostPollResult & { readonly cluster: null } = { facts: DEFAULT_REPORTED_FACTS, cluster: null }
const ready = { ...none, cluster: { ready: true, nodes: null } }
const readingWithNodes = (...names: string[]): HostPollResult => ({
  ...none,
  cluster: {
    ready: true,
    nodes: names.map((name) => ({ name, ready: true, cordoned: false, version: '', ip: '' })),
  },
})

describe('startFactsReporter', () => {
  let facts: HostPollResult
  let hangs: boolean
  let parts: NodeListReport[]
  let failAfterParts: number
  let isOpen: boolean
  let reads: number
  let bypassedCache: boolean[]
  let finishedReads: number
  let sent: HostFactsMessage[]
  let errors: unknown[]
  let reporter: FactsReporter
  let confirmEveryMs: number | null
  let heartbeats: object[]
  let watched: (readonly string[])[]
  const advance = (ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(ms)

  beforeEach(async () => {
    vi.useFakeTimers()
    bypassedCache = []
    confirmEveryMs = null
    heartbeats = []
    watched = []
    finishedReads = 0
    facts = none
    isOpen = true
    reads = 0
    sent = []
    errors = []
    parts = []
    failAfterParts = Infinity
    hangs = false
    reporter = startFactsReporter({
      read: async (bypassCache, only) => {
        if (only !== undefined) return (watched.push(only), facts)
        reads += 1
        bypassedCache.push(bypassCache)
        return hangs ? new Promise(() => undefined) : facts
      },
      send: async (message) => {
        if (!isOpen) throw new Error('no session')
        sent.push(message)
      },
      sendNodes: async (message) => {
        if (parts.length >= failAfterParts) throw new Error('no session')
        parts.push(message)
      },
      link: () => ({
        confirmEveryMs: () => confirmEveryMs,
        heartbeat: async (fields) => void heartbeats.push(fields),
      }),
      monotonic: () => performance.now(),
      onError: (error) => errors.push(error),
      onRead: () => {
        finishedReads += 1
      },
    })
    await advance(0)
  })
  afterEach(() => {
    reporter.stop()
    vi.useRealTimers()
  })

  it('a watch reads only its facts, reports a change at once, and leaves full readings their pace', async () => {
    reporter.observe({ everyMs: 1000, forMs: 20_000, watch: ['cluster'] })
    await advance(9500)
    expect([reads, sent.length, heartbeats, watched.length, watched[0]]).toEqual([1, 1, [], 10, ['cluster']])
    facts = ready
    await advance(500)
    expect([reads, sent.at(-1)?.cluster?.ready]).toEqual([2, true])
    await advance(60_000)
    expect([reads, watched.length]).toEqual([6, 20])
  })

  it("a request for one report is answered although nothing has changed, and doesn't end a watch", async () => {
    confirmEveryMs = 30_000
    reporter.observe({ everyMs: 1000, forMs: 20_000, watch: ['etcd'] })
    reporter.observe({ everyMs: 1000, forMs: 0 })
    await advance(5500)
    expect([reads, heartbeats.length, watched.length]).toEqual([2, 1, 6])
  })

  describe('in a new session', () => {
    const nodes = { a: readingWithNodes('a').cluster?.nodes?.[0] }
    const digest = factsDigest({ facts: none.facts, cluster: { ready: true, nodes } })
    const reopen = async (storedDigest?: string) => {
      ;[confirmEveryMs, facts] = [30_000, readingWithNodes('a')]
      reporter.now()
      await advance(0)
      sent = []
      parts = []
      reporter.resend(storedDigest)
      await advance(0)
    }

    it('confirms the stored facts with a heartbeat, and sends the Nodes with the first change', async () => {
      await reopen(digest)
      await advance(30_000)
      expect([sent, parts, heartbeats.length]).toEqual([[], [], 2])
      await reopen(digest)
      facts = { ...facts, facts: { ...none.facts, images: { a: 'a' } } }
      await advance(15_000)
      expect([sent.length, parts.length]).toEqual([1, 1])
    })

    it.each([undefined, 'other'])('sends everything if the stored digest is %s', async (stored) => {
      await reopen(stored)
      expect([sent.length, parts.length, heartbeats]).toEqual([1, 1, []])
    })

    it("doesn't rely on the digest once the session has had other facts", async () => {
      const other = factsDigest(none)
      await reopen(other)
      facts = none
      await advance(15_000)
      expect([sent.length, heartbeats]).toEqual([2, []])
    })
  })

  it('a change whose report is lost is sent by the next full reading', async () => {
    reporter.observe({ everyMs: 1000, forMs: 1500, watch: ['cluster'] })
    facts = ready
    isOpen = false
    await advance(2000)
    isOpen = true
    await advance(15_000)
    expect(sent.at(-1)?.cluster?.ready).toBe(true)
  })

  it("doesn't count a higher raft index as a change", async () => {
    const etcd = { id: '1', member: 'voter', healthy: true, leader: '1', members: null } as const
    for (const raftIndex of [1, 2]) {
      facts = { ...none, facts: { ...none.facts, etcd: { ...etcd, raftIndex } } }
      await advance(15_000)
    }
    expect(sent.map((one) => one.facts.etcd?.raftIndex)).toEqual([undefined, 1])
  })

  it('sends facts at startup, then every 30 s when nothing changes', async () => {
    expect(sent).toEqual([{ ageMs: 0, ...none }])
    await advance(15_000)
    expect([reads, sent.length]).toEqual([2, 1])
    await advance(45_000)
    expect([reads, sent.length]).toEqual([5, 3])
  })

  it.each([
    [15_000, 39],
    [30_000, 19],
  ])(
    'at a pace of %i ms, ten idle minutes take one report, one Node list and %i heartbeats',
    async (everyMs, count) => {
      ;[confirmEveryMs, facts] = [everyMs, readingWithNodes('a')]
      await advance(15_000)
      sent = []
      parts = []
      await advance(600_000)
      expect([sent.length, parts.length, heartbeats.length, heartbeats[0]]).toEqual([
        1,
        1,
        count,
        { factsAgeMs: 0 },
      ])
    },
  )

  it("doesn't confirm facts that have changed and changed back while a report failed", async () => {
    confirmEveryMs = 15_000
    facts = ready
    isOpen = false
    await advance(15_000)
    facts = none
    isOpen = true
    await advance(15_000)
    expect([sent.length, heartbeats]).toEqual([2, []])
  })

  it('calls onRead after each read, even when sending fails', async () => {
    expect(finishedReads).toBe(1)
    isOpen = false
    facts = ready
    await advance(15_000)
    expect([finishedReads, errors.length]).toEqual([2, 1])
  })

  it('sends changed facts at the next poll', async () => {
    facts = ready
    await advance(15_000)
    expect(sent.at(-1)).toEqual({ ageMs: 0, ...ready })
  })

  it("the facts reporter uses the coordinator's requested interval until the requested period ends", async () => {
    reporter.observe({ everyMs: 1_000, forMs: 5_000 })
    await advance(4_500)
    expect(sent.length).toBe(6)
    await advance(11_000)
    expect([reads, sent.length]).toEqual([7, 6])
  })

  it('the facts reporter bypasses the cache at startup and on request, but not on regular polls', async () => {
    reporter.observe({ everyMs: 250, forMs: 60_000 })
    await advance(500)
    expect(bypassedCache).toEqual([true, true, false, false])
    reporter.now()
    await advance(0)
    expect(bypassedCache.slice(4)).toEqual([true])
  })

  it('sends facts on request even when nothing changed', async () => {
    reporter.now()
    await advance(0)
    expect(sent.length).toBe(2)
  })

  it('the facts reporter reads again when a report is requested during a read', async () => {
    reporter.observe({ everyMs: 60_000, forMs: 60_000 })
    reporter.now()
    await advance(1)
    expect(reads).toBe(3)
  })

  it('the facts reporter drops reports while disconnected, and sends fresh facts when asked afterwards', async () => {
    isOpen = false
    await advance(60_000)
    expect([sent.length, errors.length]).toEqual([1, 3])
    isOpen = true
    reporter.now()
    await advance(0)
    expect(sent.length).toBe(2)
  })

  it('keeps polling after a read hangs', async () => {
    hangs = true
    await advance(15_000)
    hangs = false
    facts = ready
    await advance(119_000)
    expect(errors).toEqual([])
    await advance(1_000)
    expect(errors.map(String)).toEqual([expect.stringContaining('took longer than 120 s')])
    await advance(3_000)
    expect([reads, sent.at(-1)]).toEqual([3, { ageMs: 0, ...ready }])
  })

  it('the node list is sent before the facts, and again only on change, on request or after 30 s', async () => {
    facts = readingWithNodes('one', 'two')
    reporter.observe({ everyMs: 1_000, forMs: 600_000 })
    await advance(0)
    expect(parts).toEqual([{ reading: 1, part: 0, parts: 1, nodes: facts.cluster?.nodes }])
    expect(sent.at(-1)?.cluster).toEqual({ ready: true, nodes: 1 })
    await advance(29_000)
    expect([parts.length, sent.length]).toEqual([1, 31])
    facts = readingWithNodes('one')
    await advance(1_000)
    expect(parts.slice(1)).toEqual([{ reading: 2, part: 0, parts: 1, nodes: facts.cluster?.nodes }])
    expect(sent.at(-1)?.cluster).toEqual({ ready: true, nodes: 2 })
    reporter.now()
    await advance(0)
    expect(parts.slice(2)).toEqual([{ ...parts[1] }])
    await advance(30_000)
    expect(parts.length).toBe(4)
  })

  it('after a partly sent node list, facts are held back until the whole list has been resent', async () => {
    facts = readingWithNodes(
      ...Array.from({ length: 600 }, (_, index) => `${String(index)}-${'x'.repeat(150)}`),
    )
    failAfterParts = 1
    await advance(15_000)
    expect([parts.length, sent.length, errors.length]).toEqual([1, 1, 1])
    failAfterParts = Infinity
    await advance(15_000)
    const { length } = parts.slice(1)
    expect(length).toBeGreaterThan(2)
    expect(parts.slice(1).map(({ reading, part, parts: all }) => [reading, part, all])).toEqual(
      Array.from({ length }, (_, part) => [1, part, length]),
    )
    expect(sent.at(-1)?.cluster).toEqual({ ready: true, nodes: 1 })
  })

  it('logs one error when the node list is too large to send, and still reports the other facts', async () => {
    facts = readingWithNodes(
      ...Array.from({ length: 20_000 }, (_, index) => `${String(index)}-${'x'.repeat(150)}`),
    )
    await advance(60_000)
    expect(parts).toEqual([])
    expect(errors.map(String)).toEqual([expect.stringContaining('20000 nodes')])
    expect(sent.at(-1)?.cluster).toEqual({ ready: true, nodes: null })
  })

  it('stops reading facts once stopped', async () => {
    reporter.stop()
    reporter.now()
    await advance(60_000)
    expect(reads).toBe(1)
  })
})

it.each([0, 4, 7, 12, 20])('facts that take %i s to read never become stale', async (seconds) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  let seenAt = performance.now()
  const ages: number[] = []
  const reporter = startFactsReporter({
    read: () => new Promise((resolve) => void setTimeout(resolve, seconds * 1000, none)),
    send: async ({ ageMs }) => {
      ages.push(performance.now() - seenAt)
      seenAt = performance.now() - ageMs
    },
    sendNodes: async () => undefined,
    monotonic: () => performance.now(),
    onError: () => undefined,
    onRead: () => undefined,
  })
  await vi.advanceTimersByTimeAsync(300_000)
  reporter.stop()
  expect(Math.max(...ages, performance.now() - seenAt)).toBeLessThanOrEqual(STALE_AFTER_MS.host)
})

it.each([
  [0, 121],
  [2_000, 12],
])(
  'when observed, a host whose reads take %i ms reads %i times in two minutes, in time for etcd',
  async (readMs, count) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const startedAt: number[] = []
    const reporter = startFactsReporter({
      read: async () => {
        startedAt.push(performance.now())
        return readMs === 0 ? none : new Promise((resolve) => void setTimeout(resolve, readMs, none))
      },
      send: async () => undefined,
      sendNodes: async () => undefined,
      monotonic: () => performance.now(),
      onError: () => undefined,
      onRead: () => undefined,
    })
    reporter.observe({ everyMs: 1_000, forMs: 600_000 })
    await vi.advanceTimersByTimeAsync(120_000 - readMs)
    reporter.stop()
    const [first = 0, second = 0] = startedAt
    expect(startedAt).toHaveLength(count)
    expect(second + readMs - first).toBeLessThan(etcdStaleAfterMs(readMs))
  },
)
