import { errorMessageOf, type ToCoordinatorBody, type InventorySectionName } from '@drover/protocol'
import { reportDigest } from '@drover/protocol/node'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { InventoryOutput } from '../../inventory/collect.ts'
import { type InventoryReporter, startInventoryReporter } from './inventory-reporter.ts'

const all = ['hardware', 'network', 'state'] as const
const line = (names: readonly InventorySectionName[]): InventoryOutput =>
  ({
    sections: Object.fromEntries((names.length > 0 ? names : all).map((name) => [name, { of: name }])),
    failed: {},
  }) as unknown as InventoryOutput

describe('startInventoryReporter', () => {
  let requests: { sections: readonly InventorySectionName[]; fresh: boolean }[]
  let collectResult: (names: readonly InventorySectionName[]) => Promise<InventoryOutput>
  let sent: ToCoordinatorBody<'inventory'>[]
  let isOpen: boolean
  let errors: string[]
  let reporter: InventoryReporter
  const advance = (ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(ms)

  beforeEach(async () => {
    vi.useFakeTimers()
    requests = []
    sent = []
    errors = []
    isOpen = true
    collectResult = async (names) => line(names)
    reporter = startInventoryReporter({
      collect: (sections, fresh) => {
        requests.push({ sections, fresh })
        return collectResult(sections)
      },
      send: async (message) => {
        if (!isOpen) throw new Error('no session')
        sent.push(message)
      },
      monotonic: () => performance.now(),
      onError: (error) => errors.push(errorMessageOf(error)),
    })
    await advance(0)
  })
  afterEach(() => {
    reporter.stop()
    vi.useRealTimers()
  })

  it('collects and sends the full inventory at startup and every ten minutes', async () => {
    expect(requests).toEqual([{ sections: [], fresh: false }])
    expect(sent).toEqual([{ ageMs: { hardware: 0, network: 0, state: 0 }, sections: line([]).sections }])
    await advance(600_000)
    expect(requests.length).toBe(2)
  })

  it('sends a new session only the age of a stored section, and only once', async () => {
    reporter.resend({ hardware: reportDigest({ of: 'hardware' }), network: 'other' })
    expect(sent.at(-1)).toEqual({
      ageMs: { hardware: 0, network: 0, state: 0 },
      sections: line(['network', 'state']).sections,
    })
    reporter.collect(['hardware'])
    await advance(0)
    expect(sent.at(-1)?.sections).toEqual(line(['hardware']).sections)
  })

  it('answers every refresh request, even after unsolicited reports have used up the rate limit', async () => {
    for (let i = 0; i < 60; i += 1) {
      reporter.collect(['network'])
      await advance(0)
    }
    const sentBefore = sent.length
    expect(sentBefore).toBeLessThan(30)
    for (let i = 1; i <= 60; i += 1) {
      reporter.collect([], true)
      await advance(0)
      expect(sent.length).toBe(sentBefore + i)
    }
  })

  it("an inventory section's age is measured from the start of its collection", async () => {
    collectResult = async (names) => {
      await new Promise((resolve) => void setTimeout(resolve, 700))
      return line(names)
    }
    reporter.collect(['state'])
    await advance(700)
    expect(sent.at(-1)?.ageMs).toEqual({ state: 700 })
  })

  it('merges queued requests into one child process and sends only the requested sections', async () => {
    const gate = Promise.withResolvers<void>()
    collectResult = async (names) => {
      await gate.promise
      return line(names)
    }
    reporter.collect(['state'])
    reporter.collect(['network'])
    reporter.collect(['state'])
    gate.resolve()
    await advance(0)
    expect(requests.slice(1)).toEqual([
      { sections: ['state'], fresh: false },
      { sections: ['network', 'state'], fresh: false },
    ])
    expect(Object.keys(sent.at(-1)?.sections ?? {}).toSorted()).toEqual(['network', 'state'])
  })

  it('bypasses cached measurements when the user requests a refresh', async () => {
    reporter.collect([], true)
    await advance(0)
    expect(requests.at(-1)).toEqual({ sections: [], fresh: true })
  })

  it('cached inventory sections are resent with their age when the agent reconnects', async () => {
    await advance(20_000)
    reporter.resend()
    await advance(0)
    expect(sent.at(-1)?.ageMs).toEqual({ hardware: 20_000, network: 20_000, state: 20_000 })
  })

  it("the inventory reporter stays within the coordinator's rate limit without losing updates", async () => {
    for (let round = 0; round < 30; round += 1) {
      reporter.collect(['network'])
      await advance(1_000)
    }
    expect(sent.length).toBeLessThanOrEqual(24)
    const before = sent.length
    await advance(15_000)
    expect(sent.length).toBe(before + 1)
    expect(sent.at(-1)?.ageMs['network']).toBeGreaterThan(0)
  })

  it('inventory sections that fail to send are sent after the agent reconnects', async () => {
    isOpen = false
    reporter.collect(['state'])
    await advance(0)
    isOpen = true
    reporter.resend()
    await advance(30_000)
    expect(Object.keys(sent.at(-1)?.sections ?? {}).toSorted()).toEqual([...all])
  })

  it('the inventory reporter logs failed sections and a failed child process, and keeps reporting', async () => {
    collectResult = async () => ({ sections: line(['network']).sections, failed: { hardware: 'no answer' } })
    reporter.collect([])
    await advance(0)
    collectResult = () => Promise.reject(new Error('the child is gone'))
    reporter.collect([])
    await advance(0)
    expect(errors).toEqual(['inventory: hardware: no answer', 'the child is gone'])
    collectResult = async (names) => line(names)
    reporter.collect(['state'])
    await advance(30_000)
    expect(Object.keys(sent.at(-1)?.sections ?? {})).toContain('state')
  })

  it("a failed inventory collection is retried with backoff and doesn't block queued requests", async () => {
    const gate = Promise.withResolvers<InventoryOutput>()
    collectResult = () => gate.promise
    reporter.collect([], true)
    reporter.collect(['state'])
    gate.reject(new Error('systemd does not answer'))
    collectResult = async (names) =>
      names.includes('state') ? line(names) : Promise.reject(new Error('still not'))
    await advance(0)
    expect(requests.slice(1)).toEqual([
      { sections: [], fresh: true },
      { sections: ['state'], fresh: false },
    ])
    const before = requests.length
    await advance(70_000)
    expect(requests.slice(before)).toEqual([1, 2, 3, 4].map(() => ({ sections: [], fresh: true })))
    collectResult = async (names) => ({
      ...line(['network']),
      failed: names.length === 0 ? { hardware: 'no answer' } : {},
    })
    await advance(100_000)
    expect(requests.slice(-2)).toEqual([
      { sections: [], fresh: true },
      { sections: ['hardware'], fresh: true },
    ])
  })

  it('the inventory reporter times out a hung child process and serves the next request', async () => {
    collectResult = () => new Promise(() => undefined)
    reporter.collect([])
    await advance(240_000)
    expect(errors).toEqual([expect.stringContaining('took longer than 240 s')])
    collectResult = async (names) => line(names)
    reporter.collect(['state'])
    await advance(0)
    expect(requests.at(-1)).toEqual({ sections: ['state'], fresh: false })
    expect(sent.at(-1)?.ageMs).toEqual({ state: 0 })
  })
})
