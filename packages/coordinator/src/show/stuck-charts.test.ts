import { render } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { emptyWorld } from '../world/world.ts'
import { findStuckCharts } from './stuck-charts.ts'

type Told = { readonly at: number; readonly charts?: readonly string[] }

const found = (told: Readonly<Record<string, Told>>): readonly string[] => {
  const world = emptyWorld()
  for (const [id, { at, charts }] of Object.entries(told)) {
    const sections = { state: { traits: charts === undefined ? {} : { stuckCharts: charts } } }
    const row = { id, name: id, inventory: { sections, seenAt: { state: at } } } as unknown as HostRow
    world.hosts.set(row.id, row)
  }
  const roles = Object.fromEntries(Object.keys(told).map((id) => [id, 'server']))
  const cluster = { name: 'home', settled: { roles } } as unknown as ClusterRow
  return findStuckCharts(world, cluster).map(({ said }) => render(said))
}

it('reports each stuck chart once, using the newest server report', () => {
  expect(found({ one: { at: 1 } })).toEqual([])
  expect(found({ one: { at: 1, charts: ['traefik'] }, two: { at: 2, charts: [] } })).toEqual([])
  const both = {
    one: { at: 3, charts: ['traefik', 'drover-metallb'] },
    two: { at: 2, charts: ['traefik', 'shop'] },
  }
  expect(found({ ...both, worker: { at: 4 } })).toEqual([
    'k3s has tried to install the chart traefik in cluster home for more than 10 minutes, without success',
  ])
})
