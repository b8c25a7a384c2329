import { type Condition, FINDINGS, type Overview } from '@drover/protocol'
import { isExcludedBy } from '@drover/protocol/health'
import type { Summary } from '@drover/protocol/summary'
import { exclusionsOf, wantsApplicationHealth } from '../../core/health/application-problems.ts'
import { RUN_IN_PROGRESS } from '../../core/health/verdict.ts'
import type { TrackedAlert } from '../../core/notify/alerts.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { applicationCoverageOf, reportedProblemsOf } from '../../fleet/state/application-problems.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/** A problem may be reported without a finding, as while a restarted server watches it again. */
const mayBeBroken = (state: FleetState, cluster: ClusterRow, subject: string): boolean => {
  const [kind = '', namespace = '', name] = subject.split(',')
  if (name === undefined || !wantsApplicationHealth(cluster.spec)) return false
  if (isExcludedBy(exclusionsOf(cluster.spec), { kind, namespace, name })) return false
  return (
    applicationCoverageOf(state, cluster) !== 'complete' ||
    reportedProblemsOf(state, cluster).some((one) => [one.kind, one.namespace, one.name].join() === subject)
  )
}

/** The subject of a condition's alert is its type or its finding's code, and then its host or its claim. */
const isUnknown = (conditions: readonly Condition[], subject: string): boolean => {
  const [name = '', detail] = subject.split(' ')
  const host = detail?.includes('/') === true ? undefined : detail
  const type = FINDINGS.get(name)?.condition?.type ?? name
  return conditions.some(
    (one) =>
      one.type === type && one.status === 'Unknown' && (host === undefined || one.hosts.includes(host)),
  )
}

/** Returns the causes of the sent alerts whose faults nobody has seen to be over. Those stay open. */
export const unprovenAlertCauses = (
  state: FleetState,
  alerts: readonly TrackedAlert[],
  overview: Overview,
): readonly Summary[] =>
  alerts
    .filter(({ isTold }) => isTold)
    .map(({ cause }) => cause)
    .filter(({ cluster: name, about }) => {
      const cluster = state.clusters.get(name ?? '')
      if (cluster === undefined) return false
      // A run may wait for days, and hides no finding meanwhile.
      const isAtRest = mayGoAhead(state, cluster.name, 'needs-rest')
      const conditions = (overview.clusters.find((one) => one.name === name)?.conditions ?? []).filter(
        ({ reason }) => !(isAtRest && reason === RUN_IN_PROGRESS.reason),
      )
      return about.some((subject) => isUnknown(conditions, subject) || mayBeBroken(state, cluster, subject))
    })
