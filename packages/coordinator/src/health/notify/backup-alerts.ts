import type { Finding, Message, MessageCode } from '@drover/protocol'
import type { Summary } from '@drover/protocol/summary'
import type { TrackedAlert } from '../../core/notify/alerts.ts'
import { COPY_GRACE_MS } from '../findings/missing-copies.ts'
import { coordinatorAlertsOf } from './coordinator-alerts.ts'

const TARGET_BEHIND: MessageCode = 'finding.backup-target-behind'
/** The findings whose grace period starts again with the coordinator. */
const DELAYED =
  /^(?:finding\.(?:backup-one-location|backup-target-behind|coordinator-|drill-overdue)|target )/
const HOLD_MS = COPY_GRACE_MS + 120_000

// A target that was slow and then fails keeps its alert.
const subjectOf = ({ code, args }: Message): string =>
  args['id'] === undefined ? code : `target ${String(args['id'])}`

/**
 * Adds the coordinator's backup problems to the summaries of all clusters. A target's one alert replaces
 * those of the clusters that it lets down.
 */
export const withCoordinatorBackupAlerts = (
  summaries: readonly Summary[],
  problems: readonly Finding[],
): readonly Summary[] => [
  ...summaries.filter(({ about }) => about.join() !== TARGET_BEHIND),
  ...coordinatorAlertsOf(problems, subjectOf),
]

/** Returns the alerts from before a restart that stay open, because their problems may not be found again yet. */
export const alertsAwaitingGrace = (
  alerts: readonly TrackedAlert[],
  { startedAt, now }: { readonly startedAt: number; readonly now: number },
): readonly Summary[] =>
  alerts
    .filter(({ isTold, goneAt, since }) => isTold && goneAt === null && since < startedAt)
    .map(({ cause }) => cause)
    .filter(({ about }) => now - startedAt < HOLD_MS && about.some((one) => DELAYED.test(one)))
