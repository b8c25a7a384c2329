import {
  type Action,
  Capability,
  createMessage,
  DROVER_LAYOUT,
  type Finding,
  type Plan,
} from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { keptSnapshotsOf } from '../../hosts/orders/kept-snapshots.ts'
import { namesOf } from '../../core/planner/cluster-state/names.ts'
import { actionsOf } from '../../core/rollouts/compare-plans.ts'

const describeSnapshots = (state: FleetState, plan: Plan, action: Action): readonly Finding[] => {
  const host = state.hosts.get(action.host)
  const onlyCopies = keptSnapshotsOf(state, plan.resolved, action)
  if (host === undefined || onlyCopies === undefined) return []
  const all = (host.facts?.value.facts.snapshots ?? []).filter(({ cluster }) => cluster === plan.cluster)
  const args = { host: host.name, cluster: plan.cluster }
  const stay = (
    code: 'finding.snapshots-stay' | 'finding.snapshots-stay.old-agent',
    names: readonly string[],
  ) => {
    const paths = names.map((name) => `${DROVER_LAYOUT.snapshots}/${name}`).join(' ')
    const message = createMessage(code, { ...args, paths })
    return names.length === 0 ? [] : [finding('asks', message, [host.id])]
  }
  const isOld = host.capability < Capability.safeDefaults
  if (isOld && !('rejoins' in action.params)) return stay('finding.snapshots-stay.old-agent', namesOf(all))
  const kept = isOld ? [] : onlyCopies
  const count = all.length - kept.length
  return [
    ...(count === 0
      ? []
      : [finding('note', createMessage('finding.snapshots-go', { ...args, count }), [host.id])]),
    ...stay('finding.snapshots-stay', kept),
  ]
}

/** Says which snapshots go with each server that a plan uninstalls, and which stay there. */
export const withSnapshotFindings = (state: FleetState, plan: Plan): Plan => {
  const added = actionsOf(plan).flatMap((action) => describeSnapshots(state, plan, action))
  return added.length === 0 ? plan : { ...plan, findings: [...plan.findings, ...added] }
}
