import type { HostId, PlannerInput, ResolvedConfig } from '@drover/protocol'
import { hasDroverFirewall, hasClusterFiles } from './host-state.ts'
import { nextRoleOf } from './role-changes.ts'

type RemovalState = Pick<PlannerInput, 'spec' | 'resolved' | 'view'>

/**
 * True once a leaving host's removal is complete, as far as is known: its Node and etcd member are gone, and
 * it has no cluster files or Drover firewall left. A host that changes its role stays a member.
 */
const hasLeft = ({ spec, resolved, view }: RemovalState, id: HostId): boolean => {
  const member = view.hosts[id]
  if (member === undefined) return false
  const { node, listed = 'none' } = member.external
  const isOut = node === 'absent' && listed === 'none'
  return (
    nextRoleOf(resolved, id) === undefined &&
    isOut &&
    !hasClusterFiles(member, spec.cluster) &&
    !hasDroverFirewall(member)
  )
}

/** Equal results must be the same object, because other caches are keyed by the resolved config's identity. */
const CACHE = new WeakMap<ResolvedConfig, Map<string, ResolvedConfig>>()

type RemovedHosts = { readonly gone: readonly HostId[]; readonly cleaned: readonly HostId[] }

export const withoutHosts = <T>(of: Readonly<Record<HostId, T>>, ids: readonly HostId[]): Record<HostId, T> =>
  Object.fromEntries(Object.entries(of).filter(([id]) => !ids.includes(id as HostId)))

const dropHosts = (resolved: ResolvedConfig, { gone, cleaned }: RemovedHosts): ResolvedConfig => {
  const { leaving = [], lost = {}, roles, node, ...rest } = resolved
  const left = leaving.filter((id) => !gone.includes(id))
  const stillLost = Object.entries(lost).filter(([id]) => !cleaned.includes(id as HostId))
  return {
    ...rest,
    roles: withoutHosts(roles, gone),
    node: withoutHosts(node, gone),
    ...(left.length === 0 ? {} : { leaving: left }),
    ...(stillLost.length === 0 ? {} : { lost: Object.fromEntries(stillLost) }),
  }
}

/** A host that a restore has replaced is forgotten once it is a member again, or has nothing of the cluster. */
const releasedHostsOf = ({ spec, resolved: { lost = {}, roles }, view }: RemovalState): readonly HostId[] =>
  (Object.keys(lost) as HostId[]).filter((id) => {
    const host = view.hosts[id]
    const isWiped = host?.online.value === true && host.own.claim?.cluster !== spec.cluster
    return lost[id]?.onlyStops === true && (isWiped || Object.hasOwn(roles, id))
  })

/** Returns the resolved config without the hosts that have left. The result is cached per set of such hosts. */
export const resolvedWithoutRemovedHosts = (input: RemovalState): ResolvedConfig => {
  const gone = input.resolved.leaving?.filter((id) => hasLeft(input, id)) ?? []
  const released = releasedHostsOf(input)
  if (gone.length === 0 && released.length === 0) return input.resolved
  // A lost host is forgotten only after it has come back and been cleaned up.
  const cleaned = [...gone.filter((id) => input.view.hosts[id]?.online.value === true), ...released]
  const cached = CACHE.getOrInsertComputed(input.resolved, () => new Map<string, ResolvedConfig>())
  const key = `${gone.join()} ${cleaned.join()}`
  return cached.getOrInsertComputed(key, () => dropHosts(input.resolved, { gone, cleaned }))
}

/** Returns the planner input without the hosts that have left the cluster. */
export const withoutRemovedHosts = (input: PlannerInput): PlannerInput => {
  const resolved = resolvedWithoutRemovedHosts(input)
  return resolved === input.resolved ? input : { ...input, resolved }
}
