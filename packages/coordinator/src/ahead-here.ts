import { X509Certificate } from 'node:crypto'
import { type Finding, type Said, say, type Time } from '@drover/protocol'
import type { Context } from './context.ts'
import { type ApiTokenRow, readApiTokens } from './store/api-tokens.ts'
import { findFailingTasks } from './show/tasks.ts'
import { findRestoreHold } from './world/recovery.ts'
import { dayOf } from './day-of.ts'

const DAY = 86_400_000
const SOON = 14 * DAY
const URGENT = 3 * DAY
/** Warn a year ahead, although expiry only breaks clients that check the certificate's dates. */
const SOON_CERTIFICATE = 365 * DAY

/**
 * Builds the expiry warning for an API token. The command to create its replacement depends on the token's
 * role and cluster.
 */
const sayEnd = ({ id, owner: name, role, cluster, expires_at }: ApiTokenRow): Said => {
  const about = { id, name, role, date: dayOf(expires_at) }
  if (cluster !== null) return say('finding.cluster-token-ends', { ...about, cluster })
  return say(role === 'admin' ? 'finding.admin-token-ends' : 'finding.token-ends', about)
}

/**
 * Returns the API tokens that expire soon, unless the owner has a longer-lived token with the same role and
 * cluster.
 */
const endingTokens = (rows: readonly ApiTokenRow[], now: Time): readonly ApiTokenRow[] => {
  const live = rows.filter(({ revoked_at, expires_at }) => revoked_at === null && expires_at > now)
  const isSame = (a: ApiTokenRow, b: ApiTokenRow): boolean =>
    a.owner === b.owner && a.role === b.role && a.cluster === b.cluster
  return live.filter(
    (row) =>
      row.expires_at < now + SOON &&
      !live.some((other) => isSame(row, other) && other.expires_at > row.expires_at),
  )
}

const findTokens = async ({ db, wallTime }: Context): Promise<Finding[]> => {
  const now = wallTime()
  return endingTokens(await readApiTokens(db), now).map((row) => ({
    level: row.expires_at < now + URGENT ? 'asks' : 'note',
    said: sayEnd(row),
    on: [],
  }))
}

const findCertificate = ({ keys, wallTime }: Context): Finding[] => {
  const at = new X509Certificate(keys.tlsCertificate).validToDate.getTime()
  if (at > wallTime() + SOON_CERTIFICATE) return []
  return [{ level: 'asks', said: say('finding.own-certificate-ends', { date: dayOf(at) }), on: [] }]
}

/**
 * Returns findings about the coordinator itself: a restore hold, an expiring certificate or API token, and
 * failing background tasks.
 */
export const findAheadHere = async (context: Context): Promise<Finding[]> => [
  ...findRestoreHold(context.world),
  ...findCertificate(context),
  ...(await findTokens(context)),
  ...findFailingTasks(context.world, context.now()),
]
