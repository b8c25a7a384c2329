import type { HostId, PlannerInput, ResolvedConfig } from '@drover/protocol'
import { hasClusterFiles } from '../cluster-state/host-state.ts'
import { byJoinOrder, isLeaving, type Member, membersOf, serverIdsOf } from '../cluster-state/members.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { isBeingChanged, nextRoleOf, targetRolesOf } from '../cluster-state/role-changes.ts'
import { isListedInEtcd } from './removal.ts'

/** A cluster that has never run has no API to report that a Node is absent. */
const isNodeGone = (input: PlannerInput, { external: { node } }: Member): boolean =>
  node === 'absent' ||
  (node === undefined && membersOf(input).every(({ own }) => own.k3s?.wasActive !== true))

/**
 * True once nothing is left of a host's old role. A host may also have its new role already, if the
 * coordinator's database was restored from a backup.
 */
const hasLeftOldRole = (input: PlannerInput, member: Member): boolean => {
  const next = nextRoleOf(input.resolved, member.id)
  const installed = member.own.k3s?.role
  if (next === undefined || !isLeaving(input, member.id) || isBeingChanged(input, member.id)) return false
  if (installed === next && next !== member.role) return true
  return !hasClusterFiles(member, input.spec.cluster) && isNodeGone(input, member) && !isListedInEtcd(member)
}

const withNewRole = (resolved: ResolvedConfig, { id, role }: Member): ResolvedConfig => {
  const { leaving = [], roleChanges = {}, ...rest } = resolved
  const stillLeaving = leaving.filter((other) => other !== id)
  const pending = Object.entries(roleChanges).filter(([other]) => other !== id)
  return {
    ...rest,
    roles: { ...rest.roles, [id]: nextRoleOf(resolved, id) ?? role },
    ...(stillLeaving.length === 0 ? {} : { leaving: stillLeaving }),
    ...(pending.length === 0 ? {} : { roleChanges: Object.fromEntries(pending) }),
  }
}

/**
 * Returns the resolved config in which a new server has taken over from the demoted first server. Returns
 * null unless the first server is waiting for that handover, which happens only if none of the existing
 * servers stays.
 */
export const afterHandover = (
  input: Pick<PlannerInput, 'spec' | 'view' | 'resolved'>,
): ResolvedConfig | null => {
  const { resolved } = input
  const { seed, node, apiEndpoint, leaving = [] } = resolved
  if (nextRoleOf(resolved, seed) !== 'agent' || isLeaving(input, seed)) return null
  const roles = targetRolesOf(resolved)
  const [successor] = serverIdsOf(roles)
    .map((id) => ({ id, name: hostNameOf(input, id) }))
    .toSorted(byJoinOrder(input))
  if (successor === undefined) return null
  return {
    ...resolved,
    seed: successor.id,
    leaving: [...leaving, seed].toSorted(),
    apiEndpoint: apiEndpoint === node[seed]?.ip ? (node[successor.id]?.ip ?? apiEndpoint) : apiEndpoint,
  }
}

const canTakeOver = (input: PlannerInput, id: HostId): boolean =>
  membersOf(input, 'server').some(
    (server) => server.id === id && server.membership === 'voter' && server.own.k3s?.wasActive === true,
  )

/**
 * Records the progress of role changes in the resolved config: a host that has left gets its new role, and
 * the usual rules then join it. The caller stores the result before it plans with it, because a host that is
 * being installed again looks like one that hasn't left yet. Returns the same object if nothing has changed.
 */
export const advanceRoleChanges = (input: PlannerInput): ResolvedConfig => {
  if (input.resolved.roleChanges === undefined) return input.resolved
  const handedOver = afterHandover(input)
  return membersOf(input)
    .filter((member) => hasLeftOldRole(input, member))
    .reduce(
      withNewRole,
      handedOver !== null && canTakeOver(input, handedOver.seed) ? handedOver : input.resolved,
    )
}
