import { createMessage, DAY_MS, formatNameList, type HostId, type Plan, type Time } from '@drover/protocol'
import { createPlan, type StoredPlan } from '../../clusters/plans/create-plan.ts'
import { waitForLeftoverOrders } from '../../clusters/requests/plan-request.ts'
import { decideAddressMove, type MoveCandidate } from '../../core/planner/membership/decide-address-move.ts'
import { isSamePlace } from '../../core/planner/addresses/address-moves.ts'
import { quorumOfCluster, runsOnEtcd } from '../../fleet/state/quorum.ts'
import { newNodeAddressesOf, newNodeInterfaceOf } from '../../fleet/state/new-addresses.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readRuns } from '../../store/runs.ts'
import { planAndAutoApprove, type PolicyDeps } from './auto-approve.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

const APPROVER = 'network.followAddresses in the spec'
/**
 * Moving a server to a new address replaces its etcd member. If addresses change more often than this, the
 * operator has to fix the network.
 */
const MAX_MOVES_PER_DAY = 3

/** The members that have lost their node address, with their new addresses and when those were first seen. */
const addressChangesOf = defineFeatureState(
  () => new Map<HostId, { readonly addresses: string; readonly since: Time }>(),
)

/**
 * Records when each moved host's new addresses were first seen. That time is kept only in memory, so a
 * restart, takeover or restore starts the wait again. It uses the monotonic clock, so a clock jump doesn't
 * shorten the wait.
 */
const observeMembers = (context: PolicyDeps, cluster: ClusterRow): readonly MoveCandidate[] => {
  const { state, now } = context
  return memberHostsOf(state, cluster.resolved.roles).map((host) => {
    const change =
      newNodeInterfaceOf(cluster.resolved, host) ?? newNodeAddressesOf(cluster.resolved, host).join()
    const addresses = (isHostOnline(state, host) && change) || null
    const before = addressChangesOf(state).get(host.id)
    const since: Time = before?.addresses === addresses ? before.since : now()
    if (addresses === null) addressChangesOf(state).delete(host.id)
    else addressChangesOf(state).set(host.id, { addresses, since })
    return { id: host.id, name: host.name, movedForMs: addresses === null ? null : now() - since }
  })
}

const hostsToMove = (context: PolicyDeps, cluster: ClusterRow): readonly string[] => {
  if (cluster.spec.network.followAddresses !== true) return []
  const members = observeMembers(context, cluster)
  if (members.every(({ movedForMs }) => movedForMs === null)) return []
  return decideAddressMove(
    members,
    runsOnEtcd(context.state, cluster) ? quorumOfCluster(context.state, cluster, context.now()) : null,
  )
}

export const isAddressMoveDue = (context: PolicyDeps, cluster: ClusterRow): boolean =>
  hostsToMove(context, cluster).length > 0

const planMove = async (context: PolicyDeps, cluster: ClusterRow): Promise<StoredPlan | string> => {
  const { name, spec, resolved } = cluster
  const moves = await readRuns(context.db, {
    cluster: name,
    origin: 'follow-addresses',
    limit: MAX_MOVES_PER_DAY,
  })
  if (moves.filter(({ startedAt }) => context.now() - startedAt < DAY_MS).length === MAX_MOVES_PER_DAY)
    return `addresses have changed ${String(MAX_MOVES_PER_DAY)} times within a day. Reserve them in the router, then run drover apply ${name}`
  await waitForLeftoverOrders(context, name)
  return createPlan(context, {
    spec,
    by: APPROVER,
    base: cluster,
    among: 'members',
    followsAddresses: true,
    isUpkeep: true,
    unasked: true,
    artifacts: resolved.artifacts,
    versionWord: resolved.versionWord,
  })
}

const findOtherChange =
  ({ name, resolved: before }: ClusterRow) =>
  ({ resolved }: Plan): string | null => {
    const ids = Object.keys({ ...before.roles, ...resolved.roles }) as HostId[]
    if (ids.some((id) => before.roles[id] !== resolved.roles[id]))
      return `that would also change the cluster's members: review it with drover apply ${name}`
    return ids.every((id) => isSamePlace(before.node[id], resolved.node[id]))
      ? `the spec doesn't allow the new address. Change network.node or the host's address there, and apply it`
      : null
  }

/** Moves the hosts whose address has changed. Throws the reason if the operator has to do it. */
export const followAddresses = async (context: PolicyDeps, cluster: ClusterRow): Promise<void> => {
  const moved = hostsToMove(context, cluster)
  if (moved.length === 0) return
  const hosts = formatNameList(moved)
  await planAndAutoApprove(context, cluster, {
    task: 'follow-addresses',
    kind: 'upkeep',
    by: APPROVER,
    startedMessage: createMessage('address-move.begun', { hosts, cluster: cluster.name }),
    blockedMessage: (why) => createMessage('address-move.blocked', { hosts, why }),
    plan: () => planMove(context, cluster),
    precondition: findOtherChange(cluster),
  })
}
