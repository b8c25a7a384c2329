/**
 * The permission that a route requires. `public` needs no token, and `ticket` needs an order's ticket instead
 * of a token.
 */
export type Right = 'public' | 'ticket' | 'read' | 'operate' | 'secret' | 'admin'

/** The permissions of each role. Public routes are open to all roles. */
const GRANTED = {
  viewer: ['read'],
  auditor: ['read'],
  operator: ['read', 'operate'],
  admin: ['read', 'operate', 'secret', 'admin'],
} as const satisfies Readonly<Record<string, readonly Right[]>>

/** The role of an API token. */
export type ApiRole = keyof typeof GRANTED

/** All roles, from least to most privileged. */
export const API_ROLES = ['viewer', 'auditor', 'operator', 'admin'] as const satisfies readonly ApiRole[]

const rightsOf = (role: ApiRole): readonly Right[] => GRANTED[role]

export const hasRight = (role: ApiRole, right: Right): boolean =>
  right === 'public' || rightsOf(role).includes(right)

/** A role may create tokens for another role only if it has all of that role's permissions. */
export const mayGive = (role: ApiRole, other: ApiRole): boolean =>
  rightsOf(other).every((right) => hasRight(role, right))
