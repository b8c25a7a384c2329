import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import type { EtcdCluster, EtcdServer } from './servers.ts'
import { automaticDefragTrigger } from './defrag.ts'

type Case = { size: number; used: number; servers?: number; window?: string; isFull?: true; defrag?: false }

/** 26 December 2026 is a Saturday. */
const NOW = Date.parse('2026-12-26T03:00Z')
const OPEN = 'Sat 02:00-05:00'
const CLOSED = 'Sun 02:00-05:00'

it.each<[string, Case, string | null]>([
  ['half is unused', { size: 800, used: 400 }, 'fragmented'],
  ['less than half is unused', { size: 800, used: 401 }, null],
  ['less than 100 MB is unused', { size: 109, used: 10 }, null],
  ['the window is open', { size: 800, used: 400, window: OPEN, servers: 1 }, 'fragmented'],
  ['the window is closed', { size: 800, used: 400, window: CLOSED }, null],
  ['the only server would pause for long', { size: 800, used: 400, servers: 1 }, null],
  ['the only server would pause briefly', { size: 800, used: 100, servers: 1 }, 'fragmented'],
  ['the quota is close', { size: 1700, used: 1400, servers: 1, window: CLOSED }, 'near-quota'],
  ['the quota is close, but little is unused', { size: 1700, used: 1600 }, null],
  ['etcd is full', { size: 2048, used: 2048, isFull: true, window: CLOSED }, 'full'],
  ['the spec turns it off', { size: 2048, used: 50, isFull: true, defrag: false }, null],
])(
  'automatic defragmentation when %s',
  (_what, { size, used, servers = 3, window, isFull, defrag }, expected) => {
    const server = { sizeMb: size, usedMb: used, quotaMb: 2048 } as EtcdServer
    const etcd = { servers: Array.from({ length: servers }, () => server), isFull: isFull === true }
    const spec = buildSpec({
      ...(window === undefined ? {} : { upgrade: { window } }),
      ...(defrag === undefined ? {} : { etcd: { defrag } }),
    })
    expect(automaticDefragTrigger(etcd as unknown as EtcdCluster, spec, NOW)).toBe(expected)
  },
)
