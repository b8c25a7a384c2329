import { k3sAddonName, type Finding, createMessage } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { memberHostsOf, type FleetState } from '../../fleet/state/fleet-state.ts'

/** Reports each Helm chart that k3s can't install, according to the newest server report. */
export const findStuckCharts = (
  state: FleetState,
  { name, resolved: { roles } }: ClusterRow,
): readonly Finding[] => {
  const reports = memberHostsOf(state, roles).flatMap(({ inventory: { sections, seenAt } }) => {
    const charts = sections.state?.traits?.stuckCharts
    return charts === undefined ? [] : [{ charts, at: seenAt['state'] ?? 0 }]
  })
  const [newest] = reports.toSorted((a, b) => b.at - a.at)
  // Skip the charts of Drover's add-ons, because `findAddonProblems` reports those with a reason.
  const others = (newest?.charts ?? []).filter((chart) => !chart.startsWith(k3sAddonName('')))
  return others.map((chart) => ({
    level: 'asks',
    said: createMessage('finding.chart-stuck', { cluster: name, chart }),
    on: [],
  }))
}
