import {
  type Plan,
  type HostId,
  type InFlightOrder,
  type PlannerInput,
  type Request,
  type RequestKind,
  type RequestOfKind,
  REQUESTS,
  hasProgress,
} from '@drover/protocol'
import { type ClaimBinding, restoreProgressKeyOf } from '@drover/protocol/volumes'
import { unappliedBindingsOf } from '../backups/restore-history.ts'
import { hasDroverFirewall, hasClusterFiles } from './cluster-state/host-state.ts'
import { membersOf, type Member, firstServerOf } from './cluster-state/members.ts'
import { hostsSkippedByRestore } from './cluster-state/old-members.ts'
import { firstFreeName } from './cluster-state/names.ts'

const isRequestOfKind =
  <K extends RequestKind>(kind: K) =>
  (request: Request): request is Extract<Request, RequestOfKind<K>> =>
    request.kind === kind

type Requests = Pick<PlannerInput, 'requests'>

export const openRequestsOf = <K extends RequestKind>({ requests }: Requests, kind: K) =>
  requests.filter(isRequestOfKind(kind)).filter(({ state }) => state === 'open')

/**
 * Returns the open or completed request to delete the cluster. Once one exists, the planner plans nothing but
 * the deletion.
 */
export const deletionRequestOf = ({ requests }: Requests): RequestOfKind<'delete-cluster'> | undefined =>
  requests.filter(isRequestOfKind('delete-cluster')).find(({ state }) => state === 'open' || state === 'done')

/** Returns the open request to restore a snapshot, if any. */
export const restoreRequestOf = (input: Requests): RequestOfKind<'restore'> | undefined =>
  openRequestsOf(input, 'restore')[0]

/** Returns the approved recovery that isn't done yet, if any. */
export const recoveryRequestOf = (input: Requests): RequestOfKind<'recover'> | undefined =>
  openRequestsOf(input, 'recover')[0]

/** Returns the bindings that a snapshot's restore has yet to apply, in its own run or in any later one. */
export const pendingBindingsOf = (input: PlannerInput): readonly ClaimBinding[] => {
  const done = input.view.facts.answered?.value
  const request = restoreRequestOf(input)
  const { resolved } = input
  const incarnation =
    request === undefined
      ? (input.view.hosts[resolved.seed]?.own.claim?.incarnation ?? 0)
      : resolved.incarnation
  return (request?.params.bindings ?? unappliedBindingsOf(resolved, incarnation)).filter(
    (binding) => !hasProgress(done, restoreProgressKeyOf('volume.rebind', binding)),
  )
}

/**
 * True while the cluster's data is being replaced, either by a snapshot or, in a cluster move, by a server's
 * etcd log. `resolved.move` stays set after the move's run. A move therefore counts only until the moved
 * cluster has a snapshot or serves another request.
 */
export const isRestoring = (input: PlannerInput): boolean => {
  const { move, incarnation } = input.resolved
  if (restoreRequestOf(input) !== undefined) return true
  if (move === undefined) return false
  if (!isSnapshotRestored(input)) return true
  const hasNewSnapshot = ({ own }: Member): boolean =>
    Object.values(own.snapshots).some((one) => one.incarnation === incarnation && one.foreign !== true)
  const isOtherRun = input.requests.some(
    (request) => request.state === 'open' && needsApproval(request) && request.kind !== 'recover',
  )
  return !isOtherRun && !membersOf(input, 'server').some(hasNewSnapshot)
}

/** True for request kinds that need an approved plan. The other kinds only need an authorized user. */
export const needsApproval = ({ kind }: Pick<Request, 'kind'>): boolean => REQUESTS[kind].needsApproval

/**
 * Returns the requests that the reconciler may act on. A request that needs approval counts only if the
 * approved plan lists it. A recovery is stored only once it is approved, and any run serves it.
 */
export const approvedRequests = (requests: readonly Request[], plan: Plan | null): readonly Request[] =>
  requests.filter(
    (request) =>
      !needsApproval(request) ||
      (plan !== null && (request.kind === 'recover' || plan.requests.includes(request.id))),
  )

/** Returns the hosts that a cluster deletion leaves untouched, because they are permanently offline. */
export const hostsSkippedByDeletion = (
  request: RequestOfKind<'delete-cluster'> | undefined,
): ReadonlySet<HostId> => new Set(request?.params.without)

/**
 * Returns the in-flight steps that are still worth waiting for: all except those on hosts that a delete or
 * restore request declares permanently offline.
 */
export const awaitedOrders = (
  open: readonly InFlightOrder[],
  requests: readonly Request[],
): readonly InFlightOrder[] => {
  const gone = new Set([
    ...hostsSkippedByDeletion(deletionRequestOf({ requests })),
    ...hostsSkippedByRestore(restoreRequestOf({ requests })),
  ])
  return open.filter(({ host }) => !gone.has(host))
}

/** Returns the members that still have something for a cluster deletion to uninstall. */
export const membersToUninstall = (
  input: PlannerInput,
  request: RequestOfKind<'delete-cluster'>,
): readonly Member[] => {
  const skipped = hostsSkippedByDeletion(request)
  return membersOf(input).filter(
    (member) => !skipped.has(member.id) && hasClusterFiles(member, input.spec.cluster),
  )
}

/** Returns the members on which a cluster deletion has removed everything except the firewall. */
export const membersWithLeftoverFirewall = (
  input: PlannerInput,
  request: RequestOfKind<'delete-cluster'>,
): readonly Member[] => {
  const skipped = hostsSkippedByDeletion(request)
  return membersOf(input).filter(
    (member) =>
      !skipped.has(member.id) && hasDroverFirewall(member) && !hasClusterFiles(member, input.spec.cluster),
  )
}

/** True once a server has read the requested kubeconfig. */
export const isKubeconfigRead = (input: PlannerInput, { id }: Request): boolean =>
  hasProgress(input.view.facts.answered?.value, id)

/**
 * True if the host has a complete snapshot with this name that belongs to this cluster and decrypts with its
 * token.
 */
export const hasSnapshot = (input: PlannerInput, { own }: Member, name: string): boolean => {
  const snapshot = own.snapshots[name]
  return snapshot?.cluster === input.spec.cluster && snapshot.foreign !== true
}

/**
 * Returns `name`, with a numeric suffix if a server still has a snapshot of that name from an earlier
 * cluster, which this cluster's token can't decrypt.
 */
export const unusedSnapshotName = (input: PlannerInput, name: string): string =>
  firstFreeName(name, (one) =>
    membersOf(input, 'server').some(({ own }) => own.snapshots[one]?.foreign === true),
  )

/**
 * True once the snapshot has been restored on the first server, which then reports the cluster's new restore
 * generation (incarnation).
 */
export const isSnapshotRestored = (input: PlannerInput): boolean =>
  (firstServerOf(input)?.own.claim?.incarnation ?? 0) >= input.resolved.incarnation

/** The name of the first snapshot taken after a restore, which is used to report how much data was restored. */
export const postRestoreSnapshotName = (input: PlannerInput): string =>
  unusedSnapshotName(input, defaultPostRestoreName(input.resolved.incarnation))

/** The default name of the first snapshot after a restore, built from the restore generation (incarnation). */
export const defaultPostRestoreName = (incarnation: number): string => `restored-${String(incarnation)}`

/** True if any server has a complete snapshot with this name. */
export const anyServerHasSnapshot = (input: PlannerInput, name: string): boolean =>
  membersOf(input, 'server').some((server) => hasSnapshot(input, server, name))
