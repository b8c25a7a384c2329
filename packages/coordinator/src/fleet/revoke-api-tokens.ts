import { createMessage, type Time } from '@drover/protocol'
import type { Context } from './context.ts'
import { type ApiTokenRow, readApiTokens } from '../store/auth/api-tokens.ts'
import type { Changes } from '../store/changes.ts'

/** Revoked API tokens and their events, which must be committed together. */
export type TokenRevocations = Pick<Changes, 'apiTokens' | 'events'>

/** Returns the changes that revoke the tokens at `now`. Already revoked tokens are left alone. */
export const revokeApiTokens = (
  rows: readonly ApiTokenRow[],
  { now, why }: { readonly now: Time; readonly why: string },
): TokenRevocations => {
  const active = rows.filter(({ revoked_at }) => revoked_at === null)
  return {
    apiTokens: active.map((row) => ({ ...row, revoked_at: now })),
    events: active.map(({ id, owner, cluster }) => ({
      at: now,
      cluster,
      said: createMessage('token.ended', { id, name: owner, why }),
    })),
  }
}

/**
 * Returns the changes that revoke a deleted cluster's API tokens, so that they don't work for a later cluster
 * with the same name.
 */
export const revokeClusterApiTokens = async (
  { db, now }: Pick<Context, 'db' | 'now'>,
  cluster: string,
): Promise<TokenRevocations> =>
  revokeApiTokens(
    (await readApiTokens(db)).filter((row) => row.cluster === cluster),
    { now: now(), why: `cluster ${cluster} has been deleted` },
  )
