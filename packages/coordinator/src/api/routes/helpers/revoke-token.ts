import { type ApiRole, DroverError, canGrantRole, type TokenRevoked } from '@drover/protocol'
import { commit } from '../../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../../fleet/context.ts'
import { revokeApiTokens } from '../../../fleet/revoke-api-tokens.ts'
import {
  type ApiTokenRow,
  isValidToken,
  type Principal,
  readApiTokens,
} from '../../../store/auth/api-tokens.ts'
import { readJoinToken, revokeJoinToken } from '../../../store/auth/join-tokens.ts'

type Deps = CommitDeps & Pick<Context, 'wallTime' | 'withLock'>

const rejectHigherRole = ({ role }: Principal, needed: ApiRole, token: string): void => {
  if (!canGrantRole(role, needed))
    throw new DroverError('auth.forbidden', `your role is ${role}, so you can't remove ${token}`)
}

const unknownToken = (id: string): DroverError =>
  new DroverError('resource.unknown', `there is no valid token ${id} that you could remove`)

/**
 * Returns the tokens derived from a token by rotation, directly or indirectly. Skips the token `except` and
 * its descendants.
 */
const rotationDescendantsOf = (
  all: readonly ApiTokenRow[],
  id: string,
  except?: string,
): readonly ApiTokenRow[] => {
  const byOrigin = Map.groupBy(
    all.filter((row) => row.id !== except),
    (row) => row.rotated_from,
  )
  const twins = byOrigin.get(id) ?? []
  for (const descendant of twins) twins.push(...(byOrigin.get(descendant.id) ?? []))
  return twins
}

/**
 * Returns true if someone holding the revoked token `removed` could have created the token `row`. Such tokens
 * are only reported, not revoked, because the rightful owner may have created them.
 */
const couldBeCreatedWith = (removed: ApiTokenRow, row: ApiTokenRow): boolean =>
  row.created_at >= removed.created_at &&
  row.expires_at <= removed.expires_at &&
  (removed.cluster === null || row.cluster === removed.cluster) &&
  canGrantRole(removed.role, row.role) &&
  (row.created_by === removed.owner || row.owner === removed.owner)

/**
 * Returns true if two tokens agree in all fields that rotation preserves. This finds the tokens that
 * `removed` was rotated from, and tokens rotated before 0.2.0.
 */
const hasSameGrant = (removed: ApiTokenRow, row: ApiTokenRow): boolean =>
  (['owner', 'role', 'cluster', 'expires_at'] as const).every((column) => row[column] === removed[column])

const idsOf = (rows: readonly ApiTokenRow[]): string[] => rows.map(({ id }) => id)

/**
 * Callers may revoke tokens that they own or created, and admins may revoke any. No caller may revoke a token
 * with a higher role.
 */
const requireMayRevoke = (principal: Principal, row: ApiTokenRow): void => {
  const isOwn = row.owner === principal.name || row.created_by === principal.name
  if (principal.role !== 'admin' && !isOwn) throw unknownToken(row.id)
  rejectHigherRole(principal, row.role, `a token with the role ${row.role}`)
}

/**
 * Revokes an API token and all tokens rotated from it. It does so even if the token is already revoked,
 * because a thief may have rotated it and then revoked the original.
 */
const revokeApiToken = async (context: Deps, id: string, principal: Principal): Promise<TokenRevoked> => {
  const all = await readApiTokens(context.db)
  const row = all.find((one) => one.id === id)
  if (row === undefined) throw unknownToken(id)
  requireMayRevoke(principal, row)
  const others = new Set(all.filter((one) => isValidToken(one, context.wallTime())))
  const isOther = (one: ApiTokenRow): boolean =>
    others.has(one) && one !== row && one.id !== principal.token?.id
  const twins = rotationDescendantsOf(all, id).filter(isOther)
  if (row.revoked_at !== null && twins.length === 0) throw unknownToken(id)
  await commit(
    context,
    revokeApiTokens([row, ...twins], { now: context.now(), why: `${principal.name} removed it` }),
  )
  for (const descendant of twins) others.delete(descendant)
  const related = all.filter(
    (one) => isOther(one) && (couldBeCreatedWith(row, one) || hasSameGrant(row, one)),
  )
  return {
    revoked: id,
    ...(twins.length === 0 ? {} : { twins: idsOf(twins) }),
    ...(related.length === 0 ? {} : { related: idsOf(related) }),
  }
}

/**
 * Revokes a join token, or an API token and its replacements (the tokens created by rotating it). A
 * replacement that the caller is using stays valid.
 */
export const revokeToken = async (context: Deps, id: string, principal: Principal): Promise<TokenRevoked> => {
  const join = await readJoinToken(context.db, id)
  if (join === null) return context.withLock(() => revokeApiToken(context, id, principal))
  const { creatorRole = 'operator' } = join
  rejectHigherRole(principal, creatorRole, `a join token that an ${creatorRole} has created`)
  if (!(await revokeJoinToken(context.db, id, context.wallTime()))) throw unknownToken(id)
  context.removals.add([id])
  return { revoked: id }
}

/**
 * Revokes the caller's own token and the tokens rotated from it, except the newest. The newest is the
 * caller's replacement, while earlier ones may belong to an attacker.
 */
export const revokeOwnToken = (context: Deps, row: ApiTokenRow): Promise<void> =>
  context.withLock(async () => {
    const all = await readApiTokens(context.db)
    const replacement = all.find(({ rotated_from }) => rotated_from === row.id)
    const why = `${row.owner} has replaced it, or no longer needs it`
    await commit(
      context,
      revokeApiTokens([row, ...rotationDescendantsOf(all, row.id, replacement?.id)], {
        now: context.now(),
        why,
      }),
    )
  })
