import { type ClusterResponse, type Finding, k3sAddonName } from '@drover/protocol'
import { unrecordedAddonsOf } from '../../core/planner/addons/unrecorded-manifests.ts'
import { ownFactsIn } from '../../fleet/state/own-facts.ts'
import { notice, warning } from './levels.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

/** Until the spec is fully applied, its run explains why the servers have other add-ons. */
const unrecordedAddonsIn = (state: FleetState, cluster: ClusterRow): readonly string[] =>
  state.specRuns.get(cluster.name)?.state.kind === 'done'
    ? unrecordedAddonsOf(cluster, ownFactsIn(state))
    : []

/**
 * Finds add-ons that aren't ready, and those changed by hand, which Drover doesn't revert automatically.
 * Reports nothing while a plan is being executed.
 */
export const findAddonProblems = (
  state: FleetState,
  cluster: ClusterRow,
  addons: NonNullable<ClusterResponse['addons']>,
): readonly Finding[] => {
  if (!mayGoAhead(state, cluster.name, 'needs-rest')) return []
  const unrecorded = unrecordedAddonsIn(state, cluster)
  const problems = addons
    .filter(({ name }) => !unrecorded.includes(name))
    .flatMap(({ name, ready, said: message, changedOn, rolledBack, hasUpdate }): readonly Finding[] => {
      const args = { cluster: cluster.name, name }
      if (changedOn.length > 0)
        return [warning('finding.addon-changed', { ...args, hosts: changedOn.join(', ') })]
      if (rolledBack) return [warning('finding.addon-rolled-back', { ...args, why: message ?? '' })]
      if (ready) return hasUpdate ? [notice('finding.addon-update', args)] : []
      return message === null
        ? [warning('finding.addon-late', args)]
        : [warning('finding.addon-late.why', { ...args, why: message })]
    })
  const warn = (name: string): Finding => warning('finding.addon-unrecorded', { cluster: cluster.name, name })
  return [...unrecorded.map(warn), ...problems]
}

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
  return others.map((chart) => warning('finding.chart-stuck', { cluster: name, chart }))
}
