import type { ApiRole, Time } from '@drover/protocol'
import { adminOnlyActionOf } from './planner/admin-only.ts'

/** The name of this change in a plan's `adminOnly`. Stored plans and rollouts have it, so it must stay. */
export const IMPORTED_BINARY = 'the imported k3s binary'

/** Whether the binary is the only reason why a plan needs an admin. `action` is from `adminOnlyActionOf`. */
export const isBinaryApproval = (action: string): boolean =>
  action === adminOnlyActionOf({ requests: [], adminOnly: IMPORTED_BINARY }, [])

type Token = {
  readonly id: string
  readonly role: ApiRole
  readonly created_at: Time
  readonly rotated_from: string | null
}

/**
 * Before 0.10.0, an operator could approve any imported k3s binary. Returns the tokens that keep that right:
 * those created up to `cutoff`, and their rotations, which expire when the original would have.
 */
export const tokensWithBinaryRight = <T extends Token>(tokens: readonly T[], cutoff: Time): readonly T[] => {
  const byId = new Map(tokens.map((token) => [token.id, token]))
  const isOlder = (token: T | undefined): boolean =>
    token !== undefined && (token.created_at <= cutoff || isOlder(byId.get(token.rotated_from ?? '')))
  return tokens.filter((token) => token.role === 'operator' && isOlder(token))
}
