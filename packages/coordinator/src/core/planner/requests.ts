import {
  type Forecast,
  type HostId,
  type OpenOrder,
  type PlanInput,
  type Request,
  type RequestKind,
  type RequestOf,
  REQUESTS,
} from '@drover/protocol'
import { hasFirewall, holdsAnything } from './servers/left-on-host.ts'
import { membersOf, type Member, seedOf } from './servers/members.ts'
import { leftOut } from './servers/older-servers.ts'

/** Returns a type guard for requests of one kind. */
export const isOfKind =
  <K extends RequestKind>(kind: K) =>
  (request: Request): request is Extract<Request, RequestOf<K>> =>
    request.kind === kind

/** Returns the open or completed request to delete the cluster. Once one exists, no other rule runs again. */
export const deletionOf = ({
  requests,
}: Pick<PlanInput, 'requests'>): RequestOf<'delete-cluster'> | undefined =>
  requests.filter(isOfKind('delete-cluster')).find(({ state }) => state === 'open' || state === 'done')

/** Returns the open request to restore a snapshot, if any. */
export const restoreOf = ({ requests }: Pick<PlanInput, 'requests'>): RequestOf<'restore'> | undefined =>
  requests.filter(isOfKind('restore')).find(({ state }) => state === 'open')

/** True for request kinds that need an approved plan. The other kinds only need an authorized user. */
export const needsApproval = ({ kind }: Pick<Request, 'kind'>): boolean => REQUESTS[kind].needsApproval

/**
 * Returns the requests that the reconciler may act on. A request that needs approval counts only if the
 * approved plan lists it.
 */
export const approvedRequests = (
  requests: readonly Request[],
  forecast: Forecast | null,
): readonly Request[] =>
  requests.filter((request) => !needsApproval(request) || forecast?.requests.includes(request.id) === true)

/** Returns the hosts that a cluster deletion leaves untouched, because they are permanently offline. */
export const leftBehind = (request: RequestOf<'delete-cluster'> | undefined): ReadonlySet<HostId> =>
  new Set(request?.params.without)

/**
 * Returns the open orders that are still awaited, which excludes those of hosts the operator declared
 * permanently offline.
 */
export const awaitedOrders = (
  open: readonly OpenOrder[],
  requests: readonly Request[],
): readonly OpenOrder[] => {
  const gone = new Set([...leftBehind(deletionOf({ requests })), ...leftOut(restoreOf({ requests }))])
  return open.filter(({ host }) => !gone.has(host))
}

/** Returns the members that still have something for a cluster deletion to uninstall. */
export const toUninstall = (input: PlanInput, request: RequestOf<'delete-cluster'>): readonly Member[] => {
  const away = leftBehind(request)
  return membersOf(input).filter(
    (member) => !away.has(member.id) && holdsAnything(member, input.spec.cluster),
  )
}

/** Returns the members on which a cluster deletion has removed everything except the firewall. */
export const toUnguard = (input: PlanInput, request: RequestOf<'delete-cluster'>): readonly Member[] => {
  const away = leftBehind(request)
  return membersOf(input).filter(
    (member) => !away.has(member.id) && hasFirewall(member) && !holdsAnything(member, input.spec.cluster),
  )
}

/** True once a server has read the requested kubeconfig. */
export const isAnswered = (input: PlanInput, { id }: Request): boolean =>
  input.view.facts.answered?.value[id] === true

/**
 * True if the host has a complete snapshot with this name that belongs to this cluster and decrypts with its
 * token.
 */
export const hasSnapshot = (input: PlanInput, { own }: Member, name: string): boolean => {
  const held = own.snapshots[name]
  return held?.cluster === input.spec.cluster && held.foreign !== true
}

/**
 * Returns `name`, with a numeric suffix if a server still has a snapshot of that name from an earlier
 * cluster, which this cluster's token can't decrypt.
 */
export const freeName = (input: PlanInput, name: string): string => {
  const isTaken = (one: string): boolean =>
    membersOf(input, 'server').some(({ own }) => own.snapshots[one]?.foreign === true)
  let free = name
  for (let more = 2; isTaken(free); more += 1) free = `${name}-${String(more)}`
  return free
}

/**
 * True once the first server's claim has the new incarnation, which happens when the snapshot has been
 * restored.
 */
export const isSnapshotInPlace = (input: PlanInput): boolean =>
  (seedOf(input)?.own.claim?.incarnation ?? 0) >= input.settled.incarnation

/** The name of the first snapshot after a restore. That snapshot shows how much data was restored. */
export const firstAfter = (input: PlanInput): string => freeName(input, firstName(input.settled.incarnation))

/** The name of an incarnation's first snapshot, unless an earlier cluster left one with that name. */
export const firstName = (incarnation: number): string => `restored-${String(incarnation)}`

/** True if any server has a complete snapshot with this name. */
export const isHeld = (input: PlanInput, name: string): boolean =>
  membersOf(input, 'server').some((server) => hasSnapshot(input, server, name))
