import { formatMessage, type Message, remedyFor, type Time } from '@drover/protocol'
import { readEtcdCluster } from '../clusters/etcd/read-cluster.ts'
import { buildPlannerInput } from '../clusters/planner-input.ts'
import { type ClusterWork, findPrerequisite } from '../core/health/prerequisites.ts'
import { membersWithPendingChange } from '../core/planner/rotation/check-rotation.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { clusterActivityOf } from '../fleet/state/activity.ts'

export const clusterWorkOf = (state: FleetState, cluster: ClusterRow, now: Time): ClusterWork => ({
  cluster: cluster.name,
  run: state.runs.get(cluster.name),
  activity: clusterActivityOf(state, cluster.name),
  hasPendingChange: () =>
    membersWithPendingChange(buildPlannerInput({ state, now: () => now }, cluster.name, cluster)).length > 0,
  isDefragHeld: () => {
    const { isChanging, isFull } = readEtcdCluster(state, cluster, now)
    return isChanging && !isFull
  },
})

/** If the cluster would now refuse the command that a message advises, adds what must be done first. */
export const withUsableAdvice = (message: Message, work: ClusterWork): Message => {
  const prerequisite = findPrerequisite(remedyFor(message) ?? formatMessage(message), work)
  return prerequisite === null ? message : { ...message, args: { ...message.args, ...prerequisite } }
}
