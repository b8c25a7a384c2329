import type { WaitResponse } from '../resources/plan.ts'
import { formatDuration } from './format-text.ts'
import { formatMessage } from './format-message.ts'

/**
 * Drops the waits that only say that a step is still running, because the step's own status already shows
 * that. A wait for a step whose host became unreachable is kept.
 */
export const withoutRunningStepWaits = (waits: readonly WaitResponse[]): readonly WaitResponse[] =>
  waits.filter(({ reason }) => reason.code !== 'wait.order')

/**
 * These waits have no time limit, so they never need the operator's attention. An upgrade window always opens
 * eventually, an offline host doesn't block the others, a CNI is installed by the operator, and a failed
 * fetch of volume backups has an alert of its own.
 */
const WAITS_WITHOUT_LIMIT: readonly WaitResponse['reason']['code'][] = [
  'wait.shutdown',
  'wait.shutdown.off',
  'wait.window',
  'wait.window.renew',
  'wait.window.reboot',
  'wait.away',
  'wait.moved',
  'wait.cni',
  'wait.claim-outcomes',
]

/**
 * Describes when a wait times out and needs the operator's attention. Returns an empty string for a wait that
 * never does.
 */
export const formatWaitLimit = ({ reason, limitMs }: WaitResponse): string =>
  WAITS_WITHOUT_LIMIT.includes(reason.code) ? '' : `; needs attention after ${formatDuration(limitMs)}`

/** Formats a wait with its duration, reason, end condition and time limit. */
export const formatWait = (wait: WaitResponse, now: number): string =>
  `waiting ${formatDuration(now - (wait.since ?? now))}: ${formatMessage(wait.reason)}; ends when ${formatMessage(wait.endsWhen)}${formatWaitLimit(wait)}`
