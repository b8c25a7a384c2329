import { formatMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { findStuckCharts } from './addons.ts'

type Report = { readonly at: number; readonly charts?: readonly string[] }

const findingsFor = (reports: Readonly<Record<string, Report>>): readonly string[] => {
  const state = emptyFleetState()
  for (const [id, { at, charts }] of Object.entries(reports)) {
    const sections = { state: { traits: charts === undefined ? {} : { stuckCharts: charts } } }
    const row = { id, name: id, inventory: { sections, seenAt: { state: at } } } as unknown as HostRow
    state.hosts.set(row.id, row)
  }
  const roles = Object.fromEntries(Object.keys(reports).map((id) => [id, 'server']))
  const cluster = { name: 'home', resolved: { roles } } as unknown as ClusterRow
  return findStuckCharts(state, cluster).map(({ said: message }) => formatMessage(message))
}

it("each Helm chart that k3s can't install is reported once, from the newest server report", () => {
  expect(findingsFor({ one: { at: 1 } })).toEqual([])
  expect(findingsFor({ one: { at: 1, charts: ['traefik'] }, two: { at: 2, charts: [] } })).toEqual([])
  const both = {
    one: { at: 3, charts: ['traefik', 'drover-metallb'] },
    two: { at: 2, charts: ['traefik', 'shop'] },
  }
  expect(findingsFor({ ...both, worker: { at: 4 } })).toEqual([
    'k3s has tried to install the chart traefik in cluster home for more than 10 minutes, without success',
  ])
})
