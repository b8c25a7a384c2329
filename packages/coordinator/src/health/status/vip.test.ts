import { DEFAULT_REPORTED_FACTS, type HostId } from '@drover/protocol'
import { expect, it } from 'vitest'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { vipView } from './cluster.ts'

const IDS = ['h-aaaaaaaaaaaaaaaa', 'h-bbbbbbbbbbbbbbbb'] as const

/** Builds the view at `now` (ms) for two servers that both reported holding the virtual IP at time 5. */
const viewOf = (online: readonly boolean[], now: number) => {
  const state = emptyFleetState()
  for (const [index, id] of IDS.entries()) {
    const facts = { ...DEFAULT_REPORTED_FACTS, vip: { ...DEFAULT_REPORTED_FACTS.vip, holds: true } }
    const host = { id, name: `node-${String(index)}`, facts: { value: { facts, cluster: null }, seenAt: 5 } }
    state.hosts.set(id as HostId, host as never)
    state.live.set(id as HostId, { online: online[index] === true, onlineAt: 0, clockOffsetMs: null })
  }
  const resolved = { roles: Object.fromEntries(IDS.map((id) => [id, 'server'])) }
  return vipView(state, { spec: { vip: { address: '10.0.0.50' } }, resolved } as never, now)
}

it('vipView lists the hosts that hold the virtual IP, ignoring offline hosts and stale reports', () => {
  expect(viewOf([true, false], 10)).toEqual({ vip: { address: '10.0.0.50', hosts: ['node-0'] } })
  expect(viewOf([true, true], 10)).toEqual({ vip: { address: '10.0.0.50', hosts: ['node-0', 'node-1'] } })
  expect(viewOf([true, true], 3_600_000)).toEqual({ vip: { address: '10.0.0.50', hosts: [] } })
  expect(vipView(emptyFleetState(), { spec: {} } as never, 0)).toEqual({})
})
