import { type Action, createMessage, DROVER_LAYOUT, type Finding, type Plan } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { keptSnapshotsOf } from '../../hosts/orders/kept-snapshots.ts'
import { actionsOf } from '../../core/rollouts/compare-plans.ts'

const describeSnapshots = (state: FleetState, plan: Plan, action: Action): readonly Finding[] => {
  const host = state.hosts.get(action.host)
  const onlyCopies = keptSnapshotsOf(state, plan.resolved, action)
  if (host === undefined || onlyCopies === undefined) return []
  const all = (host.facts?.value.facts.snapshots ?? []).filter(({ cluster }) => cluster === plan.cluster)
  const args = { host: host.name, cluster: plan.cluster }
  const count = all.length - onlyCopies.length
  const paths = onlyCopies.map((name) => `${DROVER_LAYOUT.snapshots}/${name}`).join(' ')
  return [
    ...(count === 0
      ? []
      : [finding('note', createMessage('finding.snapshots-go', { ...args, count }), [host.id])]),
    ...(onlyCopies.length === 0
      ? []
      : [finding('asks', createMessage('finding.snapshots-stay', { ...args, paths }), [host.id])]),
  ]
}

/** Says which snapshots go with each server that a plan uninstalls, and which stay there. */
export const withSnapshotFindings = (state: FleetState, plan: Plan): Plan => {
  const added = actionsOf(plan).flatMap((action) => describeSnapshots(state, plan, action))
  return added.length === 0 ? plan : { ...plan, findings: [...plan.findings, ...added] }
}
