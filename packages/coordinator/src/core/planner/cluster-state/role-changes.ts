import type { HostId, HostView, PlannerInput, ResolvedConfig, Role } from '@drover/protocol'

type RoleFields = Pick<ResolvedConfig, 'roles' | 'leaving' | 'roleChanges'>

/** Returns the role in which a host joins again, or undefined if it has no role change pending. */
export const nextRoleOf = (
  { roleChanges }: Pick<ResolvedConfig, 'roleChanges'>,
  id: HostId,
): Role | undefined => roleChanges?.[id]?.role

/** Returns the members and their roles once all hosts have left or changed their role. */
export const targetRolesOf = (resolved: RoleFields): ResolvedConfig['roles'] =>
  Object.fromEntries(
    (Object.entries(resolved.roles) as [HostId, Role][]).flatMap(([id, role]) => {
      const target = nextRoleOf(resolved, id) ?? (resolved.leaving?.includes(id) === true ? undefined : role)
      return target === undefined ? [] : [[id, target]]
    }),
  )

/** Returns the resolved config with the members and roles that the finished plan has. */
export const withTargetRoles = (resolved: ResolvedConfig): ResolvedConfig => {
  const { leaving: _leaving, roleChanges: _changes, ...rest } = resolved
  return { ...rest, roles: targetRolesOf(resolved) }
}

/** True while a step runs that changes this host, and until the report that follows it. */
export const isBeingChanged = ({ open }: Pick<PlannerInput, 'open'>, id: HostId): boolean =>
  open.some(({ change }) => change === id)

/** True for a server that has run, but is no longer an etcd member. */
export const isOutOfEtcd = ({ own, external }: HostView): boolean =>
  own.k3s?.datastore === 'etcd' && external.listed === 'none'
