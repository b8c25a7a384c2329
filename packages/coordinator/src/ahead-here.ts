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
/** Nothing breaks on that day but what checks dates; still, there is no hurry to leave it. */
const SOON_CERTIFICATE = 365 * DAY

/** That a token ends; how its owner gets the next one depends on what it allows. */
const sayEnd = ({ id, owner: name, role, cluster, expires_at }: ApiTokenRow): Said => {
  const about = { id, name, role, date: dayOf(expires_at) }
  if (cluster !== null) return say('finding.cluster-token-ends', { ...about, cluster })
  return say(role === 'admin' ? 'finding.admin-token-ends' : 'finding.token-ends', about)
}

/** Tokens that end soon, but for those whose owner has one of the same kind that lasts longer. */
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

/** What the coordinator itself, and whoever uses it, will need before long. */
export const findAheadHere = async (context: Context): Promise<Finding[]> => [
  ...findRestoreHold(context.world),
  ...findCertificate(context),
  ...(await findTokens(context)),
  ...findFailingTasks(context.world, context.now()),
]
