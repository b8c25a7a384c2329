import { hash } from 'node:crypto'
import { type ApiRole, DroverError, canGrantRole, type TokenRevoked } from '@drover/protocol'
import type { RouteResponse } from '@drover/protocol/routes'
import { revokedWith } from '../../../core/revoked-with.ts'
import { commit } from '../../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../../fleet/context.ts'
import { revokeApiTokens } from '../../../fleet/revoke-api-tokens.ts'
import {
  type ApiTokenRow,
  isValidToken,
  type Principal,
  readApiToken,
  readApiTokens,
} from '../../../store/auth/api-tokens.ts'
import {
  type JoinTokenRow,
  readJoinToken,
  readJoinTokens,
  revokeJoinToken,
} from '../../../store/auth/join-tokens.ts'
import { ownToken } from './lookups.ts'

type Deps = CommitDeps & Pick<Context, 'wallTime' | 'withLock'>

const rejectHigherRole = ({ role }: Principal, needed: ApiRole, token: string): void => {
  if (!canGrantRole(role, needed))
    throw new DroverError('auth.forbidden', `your role is ${role}, so you can't remove ${token}`)
}

const unknownToken = (id: string): DroverError =>
  new DroverError('resource.unknown', `there is no valid token ${id} that you could remove`)

/** Returns the tokens derived from a token by rotation, directly or indirectly. */
const rotationDescendantsOf = (all: readonly ApiTokenRow[], id: string): readonly ApiTokenRow[] => {
  const byOrigin = Map.groupBy(all, (row) => row.rotated_from)
  const twins = byOrigin.get(id) ?? []
  for (const descendant of twins) twins.push(...(byOrigin.get(descendant.id) ?? []))
  return twins
}

/**
 * Returns true if someone holding the revoked token `removed` could have created the token `row`. That
 * matters only if the creator of `row` wasn't recorded, and may have been another token of the same owner.
 */
const couldBeCreatedWith = (removed: ApiTokenRow, row: ApiTokenRow): boolean =>
  row.created_with === null &&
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

const idsOf = (rows: readonly { readonly id: string }[]): string[] => rows.map(({ id }) => id)

/**
 * Callers may revoke tokens that they own or created, and admins may revoke any. No caller may revoke a token
 * with a higher role.
 */
const requireMayRevoke = (principal: Principal, row: ApiTokenRow): void => {
  const isOwn = row.owner === principal.name || row.created_by === principal.name
  if (principal.role !== 'admin' && !isOwn) throw unknownToken(row.id)
  rejectHigherRole(principal, row.role, `a token with the role ${row.role}`)
}

type Ending = { readonly api: readonly ApiTokenRow[]; readonly join: readonly JoinTokenRow[] }

/** Finds the tokens that aren't revoked or expired yet, among `ids` and those that end with them. */
const findEnding = async (
  { db, wallTime }: Deps,
  all: readonly ApiTokenRow[],
  { ids, caller }: { readonly ids: readonly string[]; readonly caller: string | undefined },
): Promise<Ending> => {
  const joinTokens = await readJoinTokens(db)
  const api = all.map((row) => ({
    id: row.id,
    owner: row.owner,
    role: row.role,
    rotatedFrom: row.rotated_from,
    createdBy: row.created_by,
    createdWith: row.created_with,
    createdAt: row.created_at,
    expiresAt: row.expires_at,
    revokedAt: row.revoked_at,
  }))
  const join = joinTokens.map(
    ({ id, createdBy, createdWith = null, createdAt, creatorRole = 'operator' }) => ({
      id,
      createdBy,
      createdWith,
      createdAt,
      role: creatorRole,
    }),
  )
  const ended = revokedWith({ api, join }, ids, caller)
  const now = wallTime()
  return {
    api: all.filter((row) => ended.has(row.id) && isValidToken(row, now)),
    join: joinTokens.filter(
      ({ id, revokedAt, expiresAt, usesLeft }) =>
        ended.has(id) && revokedAt === null && expiresAt > now && usesLeft > 0,
    ),
  }
}

/** The join tokens go first, so that a crash in between can't leave them valid behind a revoked creator. */
const revokeAll = async (context: Deps, { api, join }: Ending, why: string): Promise<void> => {
  for (const { id } of join) await revokeJoinToken(context.db, id, context.wallTime())
  context.removals.add(idsOf(join))
  await commit(context, revokeApiTokens(api, { now: context.now(), why }))
}

/**
 * Finds what revoking an API token ends. It can be revoked again while it has left valid tokens behind,
 * because a thief may have used it and then revoked it.
 */
const planRevocation = async (context: Deps, id: string, principal: Principal) => {
  const all = await readApiTokens(context.db)
  const row = all.find((one) => one.id === id)
  if (row === undefined) throw unknownToken(id)
  requireMayRevoke(principal, row)
  const { api, join } = await findEnding(context, all, { ids: [id], caller: principal.token?.id })
  const others = api.filter((one) => one !== row)
  if (row.revoked_at !== null && others.length + join.length === 0) throw unknownToken(id)
  return { all, row, others, join }
}

type TokenRevocation = RouteResponse<'token.revocation'>

const toRevocation = ({ api, join }: Ending): TokenRevocation => {
  const others = [
    ...api.map(({ id, owner, role }) => ({ id, kind: 'api' as const, name: owner, role })),
    ...join.map(({ id, createdBy, role }) => ({ id, kind: 'join' as const, name: createdBy, role })),
  ]
  return { others, digest: hash('sha256', idsOf(others).toSorted().join()) }
}

/** `digest` is that of the preview which the caller has confirmed, if any. */
type Revocation = { readonly id: string; readonly digest: string | undefined }

/** Revokes an API token and all that were made with it. */
const revokeApiToken = async (
  context: Deps,
  { id, digest }: Revocation,
  principal: Principal,
): Promise<TokenRevoked> => {
  const { all, row, others, join } = await planRevocation(context, id, principal)
  // Only a revocation without a digest is sure to outrun a thief who keeps creating tokens.
  if (digest !== undefined && digest !== toRevocation({ api: others, join }).digest)
    throw new DroverError(
      'resource.conflict',
      `nothing was revoked, because the tokens that end with ${id} have changed. To revoke it with all of them: drover delete token ${id} --yes`,
    )
  await revokeAll(context, { api: [row, ...others], join }, `${principal.name} removed it`)
  const twins = rotationDescendantsOf(all, id).filter((one) => others.includes(one))
  const created = [...others.filter((one) => !twins.includes(one)), ...join]
  const related = all
    .filter((one) => isValidToken(one, context.wallTime()) && one.id !== principal.token?.id)
    .filter((one) => one !== row && !others.includes(one))
    .filter((one) => couldBeCreatedWith(row, one) || hasSameGrant(row, one))
  return {
    revoked: id,
    ...(twins.length === 0 ? {} : { twins: idsOf(twins) }),
    ...(created.length === 0 ? {} : { created: idsOf(created) }),
    ...(related.length === 0 ? {} : { related: idsOf(related) }),
  }
}

const requireMayRevokeJoinToken = (principal: Principal, { creatorRole = 'operator' }: JoinTokenRow): void =>
  rejectHigherRole(principal, creatorRole, `a join token that an ${creatorRole} has created`)

/** Lists the tokens that `revokeToken` would end besides this one. */
export const previewRevocation = async (
  context: Deps,
  id: string,
  principal: Principal,
): Promise<TokenRevocation> => {
  const joinToken = await readJoinToken(context.db, id)
  if (joinToken !== null) {
    requireMayRevokeJoinToken(principal, joinToken)
    return toRevocation({ api: [], join: [] })
  }
  const { others, join } = await planRevocation(context, id, principal)
  return toRevocation({ api: others, join })
}

/**
 * Revokes a join token, or an API token with its replacements and the tokens that they created. Of those, the
 * one that the caller is using stays valid.
 */
export const revokeToken = async (
  context: Deps,
  revocation: Revocation,
  principal: Principal,
): Promise<TokenRevoked> => {
  const { id } = revocation
  const join = await readJoinToken(context.db, id)
  if (join === null) return context.withLock(() => revokeApiToken(context, revocation, principal))
  requireMayRevokeJoinToken(principal, join)
  if (!(await revokeJoinToken(context.db, id, context.wallTime()))) throw unknownToken(id)
  context.removals.add([id])
  return { revoked: id }
}

/**
 * Revokes the caller's own token. If it has been rotated, its newest replacement stays, and takes over the
 * tokens that it created. Earlier replacements may belong to an attacker.
 */
export const revokeOwnToken = (context: Deps, row: ApiTokenRow): Promise<void> =>
  context.withLock(async () => {
    const all = await readApiTokens(context.db)
    const [replacement, ...earlier] = all.filter(({ rotated_from }) => rotated_from === row.id)
    const ids = idsOf(replacement === undefined ? [row] : earlier)
    const { api, join } = await findEnding(context, all, { ids, caller: replacement?.id })
    const why = `${row.owner} has replaced it, or no longer needs it`
    await revokeAll(context, { api: [...new Set([row, ...api])], join }, why)
  })

/** Call it under the lock: the caller's token may have been revoked while its request waited for that. */
export const requireUnrevokedCaller = async (
  { db }: Pick<Context, 'db'>,
  principal: Principal,
): Promise<void> => {
  if ((await readApiToken(db, ownToken(principal).id))?.revoked_at !== null)
    throw new DroverError('auth.missing', 'your token has been removed')
}
