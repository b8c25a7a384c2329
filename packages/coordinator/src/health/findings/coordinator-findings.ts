import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { createMessage, DAY_MS, type Finding, type Message, type Time } from '@drover/protocol'
import { formatUtcDate } from '@drover/protocol/summary'
import { finding } from '../../core/planner/finding.ts'
import { notice, warning } from './levels.ts'
import type { Context } from '../../fleet/context.ts'
import { type ApiTokenRow, readApiTokens } from '../../store/auth/api-tokens.ts'
import { findSuperseded, findUnconfirmedDbRestore } from '../../fleet/state/recovery.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import { POLICY_TASKS } from '../../core/run/purpose.ts'
import { COORDINATOR_BACKUP_TASK, MIN_REPORTED_FAILURE_MS } from '../../fleet/state/tasks.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { findCoordinatorBackupProblems } from './coordinator-backups.ts'
import { findJoinTokenProblems } from './join-tokens.ts'
import { type ServedWebTls, type WebTlsState, webTlsStateOf } from '../web-tls-state.ts'
import { type KnownCoordinator, knownCoordinatorsOf } from '../../fleet/leadership/coordinators.ts'

/** Longer than a restart of the service takes. */
const MISSING_AFTER_MS = 15_000

const problemOf = (standby: KnownCoordinator, active: KnownCoordinator): Message | null => {
  const { id, state, ageMs, urls, version, problem } = standby
  const args = { id, url: urls[0] ?? '' }
  if (state === 'offline')
    return ageMs > MISSING_AFTER_MS ? createMessage('finding.standby-offline', args) : null
  if (problem !== null) return createMessage('finding.standby-behind', { url: args.url, reason: problem })
  const isOlder = version.localeCompare(active.version, 'en', { numeric: true }) < 0
  return isOlder ? createMessage('finding.standby-older', { url: args.url, version }) : null
}

/** Reports the other coordinators that couldn't take over properly. */
export const findStandbyProblems = (state: FleetState): Finding[] => {
  const [active, ...others] = knownCoordinatorsOf(state).values()
  return others
    .flatMap((standby) => (active && problemOf(standby, active)) ?? [])
    .map((message) => finding('asks', message))
}

const MAX_WARNING_MS = 30 * 86_400_000

/** ACME clients renew with a third of the lifetime left, so a sixth means that renewal has failed. */
const isExpiring = ({ validFrom, expiresAt }: ServedWebTls, now: Time): boolean =>
  now < expiresAt && expiresAt - now < Math.min(MAX_WARNING_MS, (expiresAt - validFrom) / 6)

/** Reports the operator's certificate for browsers if it can't be loaded or will soon expire. */
const findWebCertificateProblems = ({ served, problem }: WebTlsState, now: Time): Finding[] => {
  const unusable = problem === null ? [] : [warning('finding.web-certificate-unusable', { ...problem })]
  if (served === null || !isExpiring(served, now)) return unusable
  const args = { url: served.url, date: formatUtcDate(served.expiresAt) }
  return [...unusable, warning('finding.web-certificate-ends', args)]
}

type Deps = Pick<Context, 'db' | 'state' | 'keys' | 'dataDir' | 'now' | 'wallTime'>

const TOKEN_WARNING_MS = 14 * DAY_MS
const TOKEN_URGENT_MS = 3 * DAY_MS
/** Warn a year ahead, although expiry only breaks clients that check the certificate's dates. */
const CERTIFICATE_WARNING_MS = 365 * DAY_MS

/**
 * Builds the expiry warning for an API token. The command to create its replacement depends on the token's
 * role and cluster.
 */
const tokenExpiryMessage = ({ id, owner: name, role, cluster, expires_at }: ApiTokenRow): Message => {
  const args = { id, name, role, date: formatUtcDate(expires_at) }
  if (cluster !== null) return createMessage('finding.cluster-token-ends', { ...args, cluster })
  return createMessage(role === 'admin' ? 'finding.admin-token-ends' : 'finding.token-ends', args)
}

/**
 * Returns the API tokens that expire soon, unless the owner has a longer-lived token with the same role and
 * cluster.
 */
export const expiringTokens = (rows: readonly ApiTokenRow[], now: Time): readonly ApiTokenRow[] => {
  const live = rows.filter(({ revoked_at, expires_at }) => revoked_at === null && expires_at > now)
  const keyOf = ({ owner, role, cluster }: ApiTokenRow): string => JSON.stringify([owner, role, cluster])
  const byExpiry = live.toSorted((a, b) => a.expires_at - b.expires_at)
  const lastExpiries = new Map(byExpiry.map((row) => [keyOf(row), row.expires_at]))
  return live.filter(
    (row) => row.expires_at < now + TOKEN_WARNING_MS && row.expires_at === lastExpiries.get(keyOf(row)),
  )
}

const findExpiringTokens = async ({ db, wallTime }: Deps): Promise<Finding[]> => {
  const now = wallTime()
  return expiringTokens(await readApiTokens(db), now).map((row) =>
    finding(row.expires_at < now + TOKEN_URGENT_MS ? 'asks' : 'note', tokenExpiryMessage(row)),
  )
}

const findExpiringCertificate = ({ keys, wallTime }: Deps): Finding[] => {
  const at = new X509Certificate(keys.tlsCertificate).validToDate.getTime()
  if (at > wallTime() + CERTIFICATE_WARNING_MS) return []
  return [warning('finding.own-certificate-ends', { date: formatUtcDate(at) })]
}

const findMissingRecoveryKey = async ({ db }: Deps): Promise<Finding[]> =>
  (await readRecipients(db)).length > 0 ? [] : [warning('finding.no-recovery-key')]

const findUnusedSigningKey = ({ dataDir }: Deps): Finding[] => {
  if (existsSync(dataDir.stagedSigning)) return [notice('finding.signing-key-staged')]
  return existsSync(dataDir.nextSigning) ? [warning('finding.signing-key-ready')] : []
}

/**
 * Returns the problems of the coordinator itself: a database restore that awaits confirmation, an expiring
 * certificate, API token or join token, a missing recovery key, an unused new signing key, late or missing
 * backups, and failing background tasks.
 */
export const findCoordinatorFindings = async (context: Deps): Promise<Finding[]> => [
  ...findSuperseded(context.state),
  ...findUnconfirmedDbRestore(context.state),
  ...findStandbyProblems(context.state),
  ...findExpiringCertificate(context),
  ...(await findExpiringTokens(context)),
  ...(await findJoinTokenProblems(context)),
  ...(await findMissingRecoveryKey(context)),
  ...findUnusedSigningKey(context),
  ...findCoordinatorBackupProblems(context.state, context.now()),
  ...findFailingTasks(context.state, context.now()),
  ...findWebCertificateProblems(webTlsStateOf(context.state), context.wallTime()),
]

/** The failures of these tasks have findings of their own. */
const REPORTED_ELSEWHERE: ReadonlySet<string> = new Set([...POLICY_TASKS, COORDINATOR_BACKUP_TASK])

/** Reports each background task that keeps failing. */
const findFailingTasks = (state: FleetState, now: Time): Finding[] =>
  [...state.tasks]
    .filter(([name]) => !REPORTED_ELSEWHERE.has(name))
    .flatMap(([name, { failures }]): Finding[] => {
      const [cluster = null, failure] =
        [...failures].find(([, { since }]) => now - since >= MIN_REPORTED_FAILURE_MS) ?? []
      if (failure === undefined) return []
      const message = cluster === null ? failure.message : `${cluster}: ${failure.message}`
      return [warning('finding.task-failing', { id: name, message })]
    })

/** Reports each rollout that is stopped or held. Its clusters may all be healthy, and still lack the change. */
export const findStoppedRollouts = ({ rollouts }: FleetState): Finding[] =>
  [...rollouts.values()].flatMap(({ id, state, message }) => {
    if (state === 'stopped') return warning('finding.rollout-stopped', { id })
    return state === 'running' && message !== null ? notice('finding.rollout-held', { id }) : []
  })
