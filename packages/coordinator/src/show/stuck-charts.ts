import { addonName, type Finding, say } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { membersOf, type World } from '../world/world.ts'

/** Reports each Helm chart that k3s can't install, according to the newest server report. */
export const findStuckCharts = (
  world: World,
  { name, settled: { roles } }: ClusterRow,
): readonly Finding[] => {
  const told = membersOf(world, roles).flatMap(({ inventory: { sections, seenAt } }) => {
    const charts = sections.state?.traits?.stuckCharts
    return charts === undefined ? [] : [{ charts, at: seenAt['state'] ?? 0 }]
  })
  const [newest] = told.toSorted((a, b) => b.at - a.at)
  // Skip the charts of add-ons, which get their own finding with a reason.
  const others = (newest?.charts ?? []).filter((chart) => !chart.startsWith(addonName('')))
  return others.map((chart) => ({
    level: 'asks',
    said: say('finding.chart-stuck', { cluster: name, chart }),
    on: [],
  }))
}
