import {
  type Action,
  DEFAULT_OWN_FACTS,
  type HostId,
  type HostView,
  type PlannerInput,
  type ResolvedConfig,
  type Role,
} from '@drover/protocol'
import { isKeptForLocalVolumes } from '../cluster-state/local-volumes.ts'
import { isToBeCleanedUp } from '../cluster-state/role-candidate.ts'
import { deletionRequestOf } from '../requests.ts'

const roleOf = (
  lost: NonNullable<ResolvedConfig['lost']>,
  id: HostId,
): readonly (readonly [HostId, Role])[] => {
  const { role } = lost[id] ?? {}
  return role === undefined ? [] : [[id, role]]
}

/** Adds the lost hosts that have come back to the resolved config, as leaving members. */
const withReturned = (resolved: ResolvedConfig, returned: readonly HostId[]): ResolvedConfig => {
  const { lost = {}, leaving = [], roles } = resolved
  if (returned.every((id) => leaving.includes(id))) return resolved
  return {
    ...resolved,
    roles: { ...Object.fromEntries(returned.flatMap((id) => roleOf(lost, id))), ...roles },
    leaving: [...new Set([...leaving, ...returned])],
  }
}

/**
 * Adjusts the planner input for hosts declared permanently lost. An offline one is treated as having nothing
 * installed, so nothing waits for it. One that came back is removed like any leaving member, unless it now
 * belongs to another cluster. If it is being kept for its local volumes, it is treated as offline until the
 * cluster is deleted.
 */
export const withLostHosts = (input: PlannerInput): PlannerInput => {
  const { resolved, view } = input
  if (resolved.lost === undefined) return input
  const { cluster } = input.spec
  const ids = (Object.keys(resolved.lost) as HostId[]).filter((id) => {
    const host = view.hosts[id]
    return host !== undefined && (host.cluster ?? cluster) === cluster && isToBeCleanedUp(resolved.lost?.[id])
  })
  // A deletion also wipes the lost hosts that were being kept for their local volumes.
  const isKept = (id: HostId): boolean =>
    deletionRequestOf(input) === undefined && isKeptForLocalVolumes(view.hosts[id], resolved.lost?.[id])
  const returned = ids.filter((id) => view.hosts[id]?.online.value === true && !isKept(id))
  const offline = new Set(ids.filter((id) => !returned.includes(id)))
  const hosts = Object.entries(view.hosts).map(([id, host]): [string, HostView] => [
    id,
    offline.has(id as HostId)
      ? { ...host, own: DEFAULT_OWN_FACTS, online: { ...host.online, value: false } }
      : host,
  ])
  return {
    ...input,
    resolved: withReturned(resolved, returned),
    view: { ...view, hosts: Object.fromEntries(hosts) },
    open: input.open.filter(({ host }) => !offline.has(host)),
  }
}

const CLEANUP_KINDS: ReadonlySet<Action['kind']> = new Set([
  'node.drain',
  'k3s.set-aside',
  'k3s.uninstall',
  'node.delete',
  'etcd.remove',
  'firewall.remove',
])

/**
 * Marks a cleanup action on a permanently lost host as pre-approved. Declaring the host lost already approved
 * removing the cluster from it.
 */
export const withCleanupAuthority = ({ lost = {} }: ResolvedConfig, action: Action): Action =>
  CLEANUP_KINDS.has(action.kind) && isToBeCleanedUp(lost[action.change ?? action.host])
    ? { ...action, authority: { kind: 'cleanup' } }
    : action
