import {
  DroverError,
  joinApprovalOf,
  type JoinTokenBody,
  shellQuote,
  type TokenResponse,
} from '@drover/protocol'
import { formatPublicKey, formatToken, generateToken, tokenSigningKey } from '@drover/protocol/node'
import type { CommitDeps, Context } from '../../../fleet/context.ts'
import {
  type ApiTokenRow,
  type JoinRightExpiries,
  readJoinRightExpiries,
  readApiTokens,
} from '../../../store/auth/api-tokens.ts'
import { findJoinTokenProblems, joinTokenUsableUntil } from '../../../health/findings/join-tokens.ts'
import {
  insertJoinToken,
  isLongLived,
  type JoinTokenRow,
  readJoinTokens,
  writeJoinTokenPin,
} from '../../../store/auth/join-tokens.ts'
import { ownToken } from '../helpers/lookups.ts'
import { previewRevocation, requireUnrevokedCaller, revokeToken } from '../helpers/revoke-token.ts'
import type { Handlers } from '../../types.ts'
import { requireHost } from '../../../fleet/state/host-name.ts'
import { readSettingOrDefault } from '../../../store/settings.ts'

// These patterns match curl's exit code, a comma and its message. `is_temporary` in deploy/install.sh has the
// same ones.
/** A proxy that refuses to connect, or a port that doesn't speak TLS. */
const REFUSAL_PATTERNS = '*response?40[37]*|*code?40[37]*|35,*wrong*'
/** No DNS or connection yet, a timeout, a broken connection, or a busy server. */
const TEMPORARY = '[567],*|[12]8,*|35,*|5[256],*|22,*429*|22,*50[234]*'

/**
 * Builds the join command, which downloads the install script from the first address that responds and passes
 * all addresses to the script. The download is retried until an address responds or fails permanently. The
 * command exits only from a subshell and has no `!` (users paste it into their own shell), ends with the
 * installer (users append options), and has no `: ` or ` #` (users paste it into YAML).
 */
export const buildJoinCommand = (
  { settings: { advertise }, keys }: Pick<Context, 'settings' | 'keys'>,
  token: string,
  releaseKey: string | null = null,
): string => {
  const addresses = advertise.map(shellQuote)
  const attempt = [
    `e=$(curl -fsSLk -m 30 --connect-timeout 10 --pinnedpubkey '${keys.pin}' "$u/install.sh" -o $d 2>&1) && exit`,
    's=$?',
    `case $s,$e in ${REFUSAL_PATTERNS}) p=$s;; ${TEMPORARY}) e="Waiting for $u ($e)";; 90,*) p=$s; e="$e (if a proxy ends TLS there, make it pass TCP through)";; *) p=$s;; esac`,
    'echo "$e"',
  ].join('; ')
  const round = `for u in ${addresses.join(' ')}; do ${attempt}; done; [ $p ] || sleep 5`
  const download = `(p=; until [ $p ]; do ${round}; done; echo "Fix that, or get a new command from 'drover join-command'."; exit $p) >&2`
  const urls = addresses.map((url) => `--url ${url}`).join(' ')
  const pinning = releaseKey === null ? '' : ` --release-key ${releaseKey}`
  return `d=$(mktemp) && ${download} && printf %s ${token} | sh $d ${urls} --key ${formatPublicKey(keys.signing.publicKey)}${pinning}`
}

type Deps = CommitDeps & Pick<Context, 'keys' | 'settings' | 'wallTime' | 'withLock'>

const MAX_NON_ADMIN_USES = 50

/** Handlers for tokens: list, create a join token with its join command, and revoke. */
export const tokenHandlers: Handlers<'token'> = {
  'token.list': async (context) => {
    const warnings = new Map(
      (await findJoinTokenProblems(context)).map(({ said }) => [said.args['id'], said]),
    )
    const rights = await readJoinRightExpiries(context.db)
    const views = (await readJoinTokens(context.db)).map((row) => {
      const warning = warnings.get(row.id)
      return { ...joinTokenView(row, rights), ...(warning && { warning }) }
    })
    return [...views, ...(await readApiTokens(context.db)).map(apiTokenView)]
  },

  'token.make': async (context, { body, principal }) => {
    if (body.count > MAX_NON_ADMIN_USES && principal.role !== 'admin')
      throw new DroverError(
        'auth.forbidden',
        `a token for more than ${String(MAX_NON_ADMIN_USES)} uses needs the role admin`,
      )
    validateReplacement(context, body)
    const token = generateToken('join')
    const now = context.wallTime()
    const row: JoinTokenRow = {
      id: token.id,
      publicKey: tokenSigningKey(token).publicKey,
      usesLeft: body.count,
      role: body.role,
      cluster: body.cluster ?? null,
      cidrs: body.cidr,
      labels: body.labels,
      approve: joinApprovalOf(body),
      replaces: body.replace ?? null,
      createdBy: principal.name,
      creatorRole: principal.role,
      createdWith: ownToken(principal).id,
      createdAt: now,
      expiresAt: now + body.forMinutes * 60_000,
      revokedAt: null,
    }
    await context.withLock(async () => {
      await requireUnrevokedCaller(context, principal)
      if (isLongLived(row)) await writeJoinTokenPin(context.db, row.id, context.keys.pin)
      await insertJoinToken(context.db, row)
    })
    const line = buildJoinCommand(
      context,
      formatToken(token),
      (await readSettingOrDefault(context.db, 'agent-updates')).key,
    )
    const view = joinTokenView(row, await readJoinRightExpiries(context.db))
    return { token: view, line, expiresAt: row.expiresAt, uses: body.count }
  },

  'token.revocation': (context, { params: { id }, principal }) => previewRevocation(context, id, principal),

  'token.revoke': (context, { params: { id }, query: { digest }, principal }) =>
    revokeToken(context, { id, digest }, principal),
}

/** Only a host that is offline can be replaced. */
const validateReplacement = ({ state }: Deps, { replace, count }: JoinTokenBody): void => {
  if (replace === undefined) return
  if (count !== 1)
    throw new DroverError('request.invalid', 'a join command that replaces a host can only be used once')
  const host = requireHost(state, replace)
  if (state.live.get(host.id)?.online === true)
    throw new DroverError('resource.conflict', `${replace} is connected, so it hasn't been reinstalled`)
}

const joinTokenView = (row: JoinTokenRow, rights: JoinRightExpiries): TokenResponse => ({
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
  usableUntil: joinTokenUsableUntil(row, rights),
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
