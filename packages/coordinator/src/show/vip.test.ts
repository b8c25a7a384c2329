import { BARE_TOLD, type HostId } from '@drover/protocol'
import { expect, it } from 'vitest'
import { emptyWorld } from '../world/world.ts'
import { showVip } from './vip.ts'

const IDS = ['h-aaaaaaaaaaaaaaaa', 'h-bbbbbbbbbbbbbbbb'] as const

/** Builds the view at `now` (ms) for two servers that both reported holding the virtual IP at time 5. */
const show = (online: readonly boolean[], now: number) => {
  const world = emptyWorld()
  for (const [index, id] of IDS.entries()) {
    const facts = { ...BARE_TOLD, vip: { ...BARE_TOLD.vip, holds: true } }
    const host = { id, name: `node-${String(index)}`, facts: { value: { facts, cluster: null }, seenAt: 5 } }
    world.hosts.set(id as HostId, host as never)
    world.live.set(id as HostId, { online: online[index] === true, onlineAt: 0, clockOffsetMs: null })
  }
  const settled = { roles: Object.fromEntries(IDS.map((id) => [id, 'server'])) }
  return showVip(world, { spec: { vip: { address: '10.0.0.50' } }, settled } as never, now)
}

it('lists the hosts that report holding the virtual IP, ignoring offline hosts and stale reports', () => {
  expect(show([true, false], 10)).toEqual({ vip: { address: '10.0.0.50', hosts: ['node-0'] } })
  expect(show([true, true], 10)).toEqual({ vip: { address: '10.0.0.50', hosts: ['node-0', 'node-1'] } })
  expect(show([true, true], 3_600_000)).toEqual({ vip: { address: '10.0.0.50', hosts: [] } })
  expect(showVip(emptyWorld(), { spec: {} } as never, 0)).toEqual({})
})
