import {
  type ApiTokenResponse,
  type ApiTokenBody,
  type ApiRole,
  DroverError,
  type LoginResponse,
  canGrantRole,
  createMessage,
  type Time,
} from '@drover/protocol'
import { generateToken, type TokenParts, formatToken } from '@drover/protocol/node'
import { formatUtcMinute } from '@drover/protocol/summary'
import { commit } from '../../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../../fleet/context.ts'
import { loginDetailsOf } from '../../../system/login-details.ts'
import { type ApiTokenRow, type Principal, readApiTokens } from '../../../store/auth/api-tokens.ts'
import { tokenDigest } from '../../middleware/authenticate.ts'
import { ownToken, requireCluster } from '../helpers/lookups.ts'
import { requireUnrevokedCaller, revokeOwnToken } from '../helpers/revoke-token.ts'
import type { Handlers } from '../../types.ts'

type Deps = CommitDeps & Pick<Context, 'keys' | 'settings' | 'wallTime' | 'withLock'>

const DEFAULT_LIFETIME_MS = 30 * 86_400_000

/** Handlers for API tokens: list and create them, and read, rotate or revoke the caller's own. */
export const apiTokenHandlers: Handlers<'access'> = {
  'access.list': async ({ db }) => (await readApiTokens(db)).map(toAccessResponse),

  'access.own': async (_context, { principal }) => toAccessResponse(ownToken(principal)),

  'access.rotate': async (context, { principal }) => {
    const token = generateToken('api')
    const row: ApiTokenRow = {
      ...ownToken(principal),
      id: token.id,
      digest: tokenDigest(token.secret),
      rotated_from: ownToken(principal).id,
      created_at: context.wallTime(),
    }
    await context.withLock(() => storeApiToken(context, row, principal))
    return toLoginResponse(context, token, row)
  },

  'access.end': async (context, { principal }) => {
    const row = ownToken(principal)
    await revokeOwnToken(context, row)
    return toAccessResponse({ ...row, revoked_at: context.now() })
  },

  'access.make': async (context, { body, principal }) => {
    const token = generateToken('api')
    const row: ApiTokenRow = {
      id: token.id,
      digest: tokenDigest(token.secret),
      role: validatedRole(body, principal),
      owner: body.name ?? principal.name,
      cluster: validatedCluster(context, body, principal),
      created_by: principal.name,
      created_with: ownToken(principal).id,
      created_at: context.wallTime(),
      expires_at: validatedExpiry(body, { now: context.wallTime(), last: ownToken(principal).expires_at }),
      revoked_at: null,
      rotated_from: null,
      ssh: validatedSshRight(body, principal),
    }
    await context.withLock(() => storeApiToken(context, row, principal))
    return toLoginResponse(context, token, row)
  },
}

const toLoginResponse = ({ settings, keys }: Deps, token: TokenParts, row: ApiTokenRow): LoginResponse => ({
  ...loginDetailsOf(settings, keys),
  token: formatToken(token),
  access: toAccessResponse(row),
})

const storeApiToken = async (context: Deps, row: ApiTokenRow, principal: Principal): Promise<void> => {
  const { id, owner: name, role, cluster, created_at: at } = row
  await requireUnrevokedCaller(context, principal)
  if (name !== principal.name) await requireUnusedName(context, name, principal)
  const message = createMessage('token.made', { who: principal.name, id, name, role })
  await commit(context, { apiTokens: [row], events: [{ at, cluster, said: message }] })
}

/**
 * Rejects an owner name for a new token if someone other than the caller has created a token with that name.
 * Events identify users by that name, so reusing it would allow impersonation. Admins of all clusters are
 * exempt.
 */
const requireUnusedName = async ({ db }: Deps, name: string, principal: Principal): Promise<void> => {
  if (principal.role === 'admin' && principal.cluster === null) return
  const isTaken = (await readApiTokens(db)).some(
    (row) => row.owner.toLowerCase() === name.toLowerCase() && row.created_by !== principal.name,
  )
  if (isTaken)
    throw new DroverError(
      'resource.conflict',
      `${name} has a token that you didn't create: choose another name, or ask an admin`,
    )
}

const validatedRole = ({ role }: ApiTokenBody, principal: Principal): ApiRole => {
  // An admin token would let a web session read the admin kubeconfig, which can't be revoked.
  if (role === 'admin' && principal.session !== undefined)
    throw new DroverError(
      'auth.forbidden',
      "the web page can't create an admin token: run drover token create --role admin",
    )
  if (canGrantRole(principal.role, role)) return role
  throw new DroverError(
    'auth.forbidden',
    `your role is ${principal.role}, so you can't create a token with the role ${role}`,
  )
}

/**
 * An admin can grant the ssh right without having it. A web session can't grant the right, for the same
 * reason that it can't create an admin token.
 */
const validatedSshRight = (
  { ssh }: ApiTokenBody,
  { role, token, session }: Principal,
): ApiTokenRow['ssh'] => {
  if (ssh !== true) return 0
  if (session === undefined && (role === 'admin' || token?.ssh === 1)) return 1
  throw new DroverError(
    'auth.forbidden',
    'only an admin, or a token with the ssh right, can grant that right, and not on the web page',
  )
}

const validatedCluster = (context: Deps, body: ApiTokenBody, principal: Principal): string | null => {
  const cluster = body.cluster ?? principal.cluster
  if (principal.cluster !== null && cluster !== principal.cluster)
    throw new DroverError('auth.forbidden', `your token is only for cluster ${principal.cluster}`)
  return cluster === null ? null : requireCluster(context, cluster).name
}

const validatedExpiry = (
  { forMinutes }: ApiTokenBody,
  { now, last }: { readonly now: Time; readonly last: Time },
): Time => {
  if (forMinutes === undefined) return Math.min(now + DEFAULT_LIFETIME_MS, last)
  const expiresAt = now + forMinutes * 60_000
  if (expiresAt <= last) return expiresAt
  throw new DroverError(
    'auth.forbidden',
    `your own token expires on ${formatUtcMinute(last)} UTC, and a token that you create can't outlast it`,
  )
}

const toAccessResponse = (row: ApiTokenRow): ApiTokenResponse => ({
  id: row.id,
  name: row.owner,
  role: row.role,
  cluster: row.cluster,
  ...(row.ssh === 1 ? { ssh: true as const } : {}),
  createdBy: row.created_by,
  createdAt: row.created_at,
  expiresAt: row.expires_at,
  revokedAt: row.revoked_at,
})
