import { buildTestOverview, buildOverviewHost } from '@drover/test/kit/builders/overview.ts'
import { expect, it } from 'vitest'
import { applyOverviewChange, parseOverviewChanges } from './apply-overview-change.ts'

const live = { ...buildTestOverview(), seq: 5 }

it('applying an overview change replaces, adds and removes hosts, and reuses unchanged objects', () => {
  const hosts = [buildOverviewHost('s1'), buildOverviewHost('new')]
  const next = applyOverviewChange(live, {
    after: 5,
    seq: 6,
    at: 9,
    hosts,
    gone: { clusters: [], hosts: ['s2'] },
  })
  expect(next).toEqual({ ...live, seq: 6, at: 9, hosts: [hosts[0], live.hosts[2], hosts[1]] })
  expect([next?.clusters === live.clusters, next?.hosts[1] === live.hosts[2]]).toEqual([true, true])
})

it('applyOverviewChange ignores an outdated change, and returns null if an earlier one is missing', () => {
  expect(applyOverviewChange(live, { after: 3, seq: 4, at: 0, hosts: [buildOverviewHost('s1')] })).toBe(live)
  expect(applyOverviewChange(live, { after: 6, seq: 7, at: 0 })).toBeNull()
})

it('parseOverviewChanges gives the same changes wherever the event stream is split into chunks', async () => {
  const text = 'data: {"seq":1}\n\n: beat\n\ndata: {"seq":2}\n\ndata: {"se'
  for (let cut = 0; cut < text.length; cut += 1) {
    const seen = []
    const pieces = async function* (): AsyncGenerator<string> {
      yield* [text.slice(0, cut), text.slice(cut)]
    }
    for await (const { seq } of parseOverviewChanges(pieces())) seen.push(seq)
    expect(seen).toEqual([1, 2])
  }
})
