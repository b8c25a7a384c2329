import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import {
  type Finding,
  formatMessage,
  type Message,
  type MessageCode,
  nextWindowOpening,
  type NotificationChannelResponse,
  type Overview,
  remedyFor,
  wallClockOf,
  type Time,
} from '@drover/protocol'
import {
  buildSummaries,
  ensureFullStop,
  type Summary,
  UNREACHABLE_AFTER_MS,
  utcTimeFormatter,
} from '@drover/protocol/summary'
import type { AlertPayload } from '@drover/protocol/alerts'
import { nextStepsOf } from '@drover/protocol/rollouts'
import { visibleStrategyOf } from '../../core/rollouts/rollout.ts'
import type { Context } from '../../fleet/context.ts'
import type { Task } from '../../fleet/task.ts'
import {
  afterDeliveryAttempt,
  isAlertDue,
  needsAlert,
  postponeAlerts,
  type TrackedAlert,
  updateAlerts,
} from '../../core/notify/alerts.ts'
import { findCoordinatorBackupProblems } from '../findings/coordinator-backups.ts'
import { findJoinTokenProblems } from '../findings/join-tokens.ts'
import { overviewFeedOf } from '../overview/feed.ts'
import {
  type NotificationChannelRow,
  readNotificationChannels,
  updateNotificationChannel,
} from '../../store/notification-channels.ts'
import { findStandbyProblems } from '../findings/coordinator-findings.ts'
import { withoutUpdateAlerts } from '../../hosts/agent-updates/update-progress.ts'
import { supersededAlertCauses } from '../../fleet/leadership/supersede.ts'
import { deliverAlert } from './deliver.ts'
import { unprovenAlertCauses } from './unproven-alerts.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { COPY_GRACE_MS } from '../findings/missing-copies.ts'
import { isFleetReconnecting } from '../../hosts/sessions/reconnecting.ts'
import { findTemplateProblems } from '../findings/templates.ts'
import { isStartUnderWay, unplannedRestartAlertOf } from '../../core/notify/unplanned-restart.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { unplannedBootsOf } from '../../hosts/sessions/unplanned-boots.ts'

const attentionAlertOf = (
  message: Message,
  details: Pick<Summary, 'cluster' | 'about' | 'lines'>,
): Summary => ({
  kind: 'finding',
  mark: 'ask',
  ...details,
  sentence: ensureFullStop(`Drover needs attention: ${formatMessage(message)}`),
  to: null,
})

/**
 * Turns the coordinator's own warnings into causes of alerts. Warnings with the same subject count as one
 * problem, which keeps its alert.
 */
const coordinatorAlertsOf = (
  findings: readonly Finding[],
  subjectOf: (message: Message) => string,
): readonly Summary[] =>
  findings
    .filter(({ level }) => level !== 'note')
    .map(({ said }) => {
      const lines = [ensureFullStop(`Next: ${remedyFor(said) ?? ''}`)]
      return attentionAlertOf(said, { cluster: null, about: [subjectOf(said)], lines })
    })

const TARGET_BEHIND: MessageCode = 'finding.backup-target-behind'
/** The findings whose grace period starts again when the coordinator restarts. */
const DELAYED_ALERTS =
  /^(?:finding\.(?:backup-one-location|backup-target-behind|coordinator-|drill-overdue)|target )/
const HOLD_MS = COPY_GRACE_MS + 120_000

// All findings about a target share a subject, so a target that was slow and then fails keeps its alert.
const subjectOf = ({ code, args }: Message): string =>
  args['id'] === undefined ? code : `target ${String(args['id'])}`

/**
 * Adds the coordinator's backup problems to the summaries of all clusters. A single alert for a target
 * replaces the alerts of the clusters whose backups that target lacks.
 */
const withCoordinatorBackupAlerts = (
  summaries: readonly Summary[],
  problems: readonly Finding[],
): readonly Summary[] => [
  ...summaries.filter(({ about }) => about.join() !== TARGET_BEHIND),
  ...coordinatorAlertsOf(problems, subjectOf),
]

/** Returns the alerts from before a restart that stay open, because their problems may not be found again yet. */
const alertsAwaitingGrace = (
  alerts: readonly TrackedAlert[],
  { startedAt, now }: { readonly startedAt: number; readonly now: number },
): readonly Summary[] =>
  alerts
    .filter(({ isTold, goneAt, since }) => isTold && goneAt === null && since < startedAt)
    .map(({ cause }) => cause)
    .filter(({ about }) => now - startedAt < HOLD_MS && about.some((one) => DELAYED_ALERTS.test(one)))

/**
 * Returns an alert cause for each stopped rollout. A channel for one cluster is alerted only if the rollout
 * stopped at that cluster.
 */
export const rolloutAlertsOf = ({ rollouts }: FleetState, cluster: string | null): readonly Summary[] =>
  [...rollouts.values()].flatMap(({ id, state, message, items, strategy }) => {
    if (state !== 'stopped' || message === null || (cluster !== null && message.args['name'] !== cluster))
      return []
    const visible = items.filter(({ name }) => cluster === null || name === cluster)
    const steps = nextStepsOf({ id, message, items: visible, strategy: visibleStrategyOf(strategy, cluster) })
    return attentionAlertOf(message, { cluster, about: [`rollout ${id}`], lines: [...steps] })
  })

/**
 * The maximum number of alerts sent to a channel in one go, because chat services accept about one message
 * per second.
 */
const BATCH_SIZE = 5

const isInQuietHours = ({ quiet, timeZone }: NotificationChannelResponse, now: number): boolean => {
  const clock = quiet === null ? null : wallClockOf(timeZone)
  return quiet !== null && clock !== null && nextWindowOpening(quiet, clock, now) === null
}

const alertOf = ({ settings, wallTime }: Context, { id, isTold, cause }: TrackedAlert): AlertPayload => {
  const { kind, mark, cluster, sentence, lines, to } = cause
  const url = `${settings.advertise[0] ?? ''}${to?.path ?? '/'}`
  return {
    type: isTold ? 'over' : 'begun',
    cause: id,
    at: wallTime(),
    kind,
    mark,
    cluster,
    sentence,
    lines,
    url,
  }
}

/**
 * Returns an alert for each cluster that is still starting after a power cut, and forgets the boots of the
 * others.
 */
const trackUnplannedRestarts = (state: FleetState, overview: Overview, now: Time): readonly Summary[] => {
  const all = unplannedBootsOf(state)
  if (all.size === 0) return []
  const summaries = Map.groupBy(
    buildSummaries(overview, { clock: utcTimeFormatter(now) }, now),
    ({ cluster }) => cluster,
  )
  return [...all].flatMap(([cluster, boots]) => {
    const own = summaries.get(cluster) ?? []
    const waiting = own.find(({ kind }) => kind === 'reconnecting')
    for (const [id, boot] of boots) if (!isStartUnderWay(boot, own, now)) boots.delete(id)
    if (boots.size === 0) all.delete(cluster)
    const row = state.clusters.get(cluster)
    if (waiting === undefined || row === undefined) return []
    const { voters, needed } = quorumOfCluster(state, row, now)
    return (
      unplannedRestartAlertOf({ spare: voters.length - needed, boots: [...boots.values()], waiting }, now) ??
      []
    )
  })
}

type Problems = {
  readonly overview: Overview
  readonly backups: readonly Finding[]
  readonly restarts: readonly Summary[]
  readonly others: readonly Summary[]
}

/** A channel for one cluster gets no alerts about the coordinator. */
const causesFor = (
  { now: clock, startedAt, state }: Context,
  { shown: { cluster }, notices }: NotificationChannelRow,
  { overview, backups, restarts, others }: Problems,
): readonly Summary[] => {
  const now = clock()
  const options = { cluster: cluster ?? undefined, clock: utcTimeFormatter(now), remedy: remedyFor }
  const summaries = withoutUpdateAlerts(state, buildSummaries(overview, options, now), now)
  return [
    ...(cluster === null ? [...withCoordinatorBackupAlerts(summaries, backups), ...others] : summaries),
    ...restarts.filter((alert) => cluster === null || alert.cluster === cluster),
    ...rolloutAlertsOf(state, cluster),
    ...alertsAwaitingGrace(notices, { startedAt, now }),
    ...unprovenAlertCauses(state, notices, overview),
  ]
}

/**
 * Sends a channel's due alerts. An alert is marked as sent only after delivery, so a crash can duplicate it
 * (with the same ID) but never lose it.
 */
const sendDueAlertsTo = async (
  context: Context,
  stored: NotificationChannelRow,
  problems: Problems,
): Promise<void> => {
  const now = context.now()
  const all = supersededAlertCauses(context.state, stored.notices) ?? causesFor(context, stored, problems)
  let row = {
    ...stored,
    notices: updateAlerts(stored.notices, all.filter(needsAlert), { now, newId: randomUUID }),
  }
  if (!isDeepStrictEqual(row.notices, stored.notices))
    await updateNotificationChannel(context.db, row, row.notices)
  if (row.notices.length === 0) return
  const quiet = isInQuietHours(row.shown, context.wallTime())
  for (const notice of row.notices.filter((one) => isAlertDue(one, now, quiet)).slice(0, BATCH_SIZE)) {
    const { shown, failure } = await deliverAlert(context, row, alertOf(context, notice))
    const { waitMs = 0, isPermanent = false } = failure ?? {}
    const updated = row.notices.flatMap((one) =>
      one === notice ? afterDeliveryAttempt(one, failure === null || isPermanent, now) : [one],
    )
    const notices = waitMs > 0 ? postponeAlerts(updated, { now, waitMs }) : updated
    row = { ...row, shown, notices }
    await updateNotificationChannel(context.db, row, notices)
    if (shown.failure !== null)
      return context.log.warn({}, `an alert to ${shown.name} didn't arrive: ${shown.failure}`)
  }
}

/**
 * Sends the due alerts to every notification channel. Does nothing while hosts reconnect after startup, when
 * open alerts would wrongly be resolved and a large fleet's last hosts reported as unreachable.
 */
export const sendDueAlerts = async (context: Context): Promise<void> => {
  if (context.now() - context.startedAt < UNREACHABLE_AFTER_MS || isFleetReconnecting(context)) return
  const channels = (await readNotificationChannels(context.db)).filter(
    ({ shown }) => shown.form !== 'heartbeat',
  )
  if (channels.length === 0) return
  const overview = await overviewFeedOf(context).current()
  const backups = findCoordinatorBackupProblems(context.state, context.now())
  const joinTokens = coordinatorAlertsOf(
    await findJoinTokenProblems(context),
    ({ args }) => `join token ${String(args['id'])}`,
  )
  const standbys = coordinatorAlertsOf(
    findStandbyProblems(context.state),
    ({ args }) => `standby ${String(args['url'])}`,
  )
  const templates = findTemplateProblems(context.state).flatMap((problem) =>
    coordinatorAlertsOf([problem], subjectOf).map((alert) => ({
      ...alert,
      about: problem.boxes.map((host) => `box ${host}`),
    })),
  )
  const restarts = trackUnplannedRestarts(context.state, overview, context.now())
  const others = [...joinTokens, ...standbys, ...templates]
  await Promise.all(
    channels.map((row) => sendDueAlertsTo(context, row, { overview, backups, restarts, others })),
  )
}

export const SEND_ALERTS_TASK: Task = {
  name: 'send-alerts',
  summary: 'Sends the alerts that are due',
  everyMs: 5_000,
  run: sendDueAlerts,
}
