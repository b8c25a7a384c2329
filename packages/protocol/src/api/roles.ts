/**
 * The permission that an API route requires. `public` needs no token. `ticket` needs the credential that a
 * host receives with a step, instead of an API token. No role has `ssh`: it is granted to single tokens.
 */
export type Permission = 'public' | 'ticket' | 'read' | 'plan' | 'operate' | 'secret' | 'admin' | 'ssh'

/** The permissions of each role. Public routes are open to all roles. */
const ROLE_RIGHTS = {
  viewer: ['read'],
  auditor: ['read'],
  planner: ['read', 'plan'],
  operator: ['read', 'plan', 'operate'],
  admin: ['read', 'plan', 'operate', 'secret', 'admin'],
} as const satisfies Readonly<Record<string, readonly Permission[]>>

/** The role of an API token. */
export type ApiRole = keyof typeof ROLE_RIGHTS

/** All roles, from least to most privileged. */
export const API_ROLES = [
  'viewer',
  'auditor',
  'planner',
  'operator',
  'admin',
] as const satisfies readonly ApiRole[]

const rightsOf = (role: ApiRole): readonly Permission[] => ROLE_RIGHTS[role]

export const hasPermission = (role: ApiRole, right: Permission): boolean =>
  right === 'public' || rightsOf(role).includes(right)

/** A role may create tokens for another role only if it has all of that role's permissions. */
export const canGrantRole = (role: ApiRole, other: ApiRole): boolean =>
  rightsOf(other).every((right) => hasPermission(role, right))
