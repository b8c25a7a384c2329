import { DroverError, type JoinTokenBody, type TokenResponse } from '@drover/protocol'
import { generateToken, tokenSigningKey, formatToken } from '@drover/protocol/node'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { type ApiTokenRow, readApiTokens } from '../../store/api-tokens.ts'
import { findJoinTokenProblems, joinTokenUsableUntil } from '../../health/findings/join-tokens.ts'
import {
  insertJoinToken,
  isLongLived,
  type JoinTokenRow,
  readJoinTokens,
  writeJoinTokenPin,
} from '../../store/join-tokens.ts'
import { clusterOfHost } from '../../fleet/state/fleet-state.ts'
import { readAgentUpdates } from '../../store/agent-updates.ts'
import { buildJoinCommand } from './helpers/join-command.ts'
import { revokeToken } from './helpers/revoke-token.ts'
import type { Handlers } from '../types.ts'
import { requireHost } from '../../fleet/require-host.ts'

type Deps = CommitDeps & Pick<Context, 'keys' | 'settings' | 'wallTime' | 'withLock'>

const MAX_NON_ADMIN_USES = 50

/** Handlers for tokens: list, create a join token with its join command, and revoke. */
export const tokenHandlers: Handlers<'token'> = {
  'token.list': async (context) => {
    const warnings = new Map(
      (await findJoinTokenProblems(context)).map(({ said }) => [said.args['id'], said]),
    )
    const views = (await readJoinTokens(context.db)).map(async (row) => {
      const warning = warnings.get(row.id)
      return { ...(await joinTokenView(context, row)), ...(warning && { warning }) }
    })
    return [...(await Promise.all(views)), ...(await readApiTokens(context.db)).map(apiTokenView)]
  },

  'token.make': async (context, { body, principal }) => {
    if (body.count > MAX_NON_ADMIN_USES && principal.role !== 'admin')
      throw new DroverError(
        'auth.forbidden',
        `a token for more than ${String(MAX_NON_ADMIN_USES)} uses needs the role admin`,
      )
    validateReplacement(context, body)
    const [token, now] = [generateToken('join'), context.wallTime()]
    const row: JoinTokenRow = {
      id: token.id,
      publicKey: tokenSigningKey(token).publicKey,
      usesLeft: body.count,
      role: body.role,
      cluster: body.cluster ?? null,
      cidrs: body.cidr,
      labels: body.labels,
      approve: body.approve,
      replaces: body.replace ?? null,
      createdBy: principal.name,
      creatorRole: principal.role,
      createdAt: now,
      expiresAt: now + body.forMinutes * 60_000,
      revokedAt: null,
    }
    if (isLongLived(row)) await writeJoinTokenPin(context.db, row.id, context.keys.pin)
    await insertJoinToken(context.db, row)
    const line = buildJoinCommand(context, formatToken(token), (await readAgentUpdates(context.db)).key)
    return { token: await joinTokenView(context, row), line, expiresAt: row.expiresAt, uses: body.count }
  },

  'token.revoke': (context, { params: { id }, principal }) => revokeToken(context, id, principal),
}

/** A new host may take over another host's name only if that host is offline and in no cluster. */
const validateReplacement = ({ state }: Deps, { replace, count }: JoinTokenBody): void => {
  if (replace === undefined) return
  if (count !== 1)
    throw new DroverError('request.invalid', 'a join command that replaces a host can only be used once')
  const host = requireHost(state, replace)
  const cluster = clusterOfHost(state, host.id)
  if (cluster !== null)
    throw new DroverError('host.in-cluster', `${replace} belongs to cluster ${cluster.name}`)
  if (state.live.get(host.id)?.online === true)
    throw new DroverError('resource.conflict', `${replace} is connected, so it hasn't been reinstalled`)
}

const joinTokenView = async (context: Deps, row: JoinTokenRow): Promise<TokenResponse> => ({
  id: row.id,
  kind: 'join',
  role: row.role,
  usesLeft: row.usesLeft,
  labels: { ...row.labels },
  createdBy: row.createdBy,
  createdAt: row.createdAt,
  expiresAt: row.expiresAt,
  revokedAt: row.revokedAt,
  cidr: [...row.cidrs],
  approve: row.approve,
  usableUntil: await joinTokenUsableUntil(context, row),
})

const apiTokenView = (row: ApiTokenRow): TokenResponse => ({
  id: row.id,
  kind: 'api',
  role: row.role,
  usesLeft: null,
  labels: {},
  // For compatibility with released clients, `createdBy` holds the token's owner here. The `access.list`
  // route returns both the owner and the creator.
  createdBy: row.owner,
  createdAt: row.created_at,
  expiresAt: row.expires_at,
  revokedAt: row.revoked_at,
})
