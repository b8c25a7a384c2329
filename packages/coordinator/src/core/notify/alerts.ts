import { isUrgent } from '@drover/protocol/alerts'
import type { Summary } from '@drover/protocol/summary'

/** One problem, and the state of its delivery to a notification channel. */
export type TrackedAlert = {
  /** The same ID is sent in the message that reports the problem and in the one that resolves it. */
  readonly id: string
  readonly cause: Summary
  readonly since: number
  /** When the problem ended, or null while it lasts. */
  readonly goneAt: number | null
  readonly isTold: boolean
  /** How many times delivery of the next message has failed. It is retried at `retryAt`. */
  readonly tries: number
  readonly retryAt: number
}

/**
 * How long a problem must last (`begun`) or be over (`over`) before a message is sent. A plan awaiting
 * approval has a longer delay, because its author usually approves it soon.
 */
const DEBOUNCE_MS = { begun: 30_000, plan: 15 * 60_000, over: 60_000 } as const
const RETRY_DELAY_MS = { first: 10_000, longest: 3_600_000 } as const

/** The worst comes first. */
const HOST_FAILURE_KINDS: readonly Summary['kind'][] = [
  'no-writes',
  'all-silent',
  'no-spare',
  'silent',
  'failed',
]
/** Up to 0.37.0, an application's alert was stored as a finding. */
const familyOf = ({ kind }: Summary): string =>
  HOST_FAILURE_KINDS.includes(kind) ? 'hosts' : kind === 'application' ? 'finding' : kind

const overlaps = (one: Summary, other: Summary): boolean =>
  one.cluster === other.cluster &&
  familyOf(one) === familyOf(other) &&
  one.about.some((name) => other.about.includes(name))

const isWorse = (now: Summary, previous: Summary): boolean =>
  HOST_FAILURE_KINDS.indexOf(now.kind) < HOST_FAILURE_KINDS.indexOf(previous.kind)

/** True if a summary describes a problem that needs the operator. */
export const needsAlert = ({ mark }: Summary): boolean =>
  mark === 'lost' || mark === 'silent' || mark === 'ask'

const createAlert = (cause: Summary, now: number, id: string): TrackedAlert => ({
  id,
  cause,
  since: now,
  goneAt: null,
  isTold: false,
  tries: 0,
  retryAt: 0,
})

const refreshAlert = (
  alert: TrackedAlert,
  causes: readonly Summary[],
  now: number,
): readonly TrackedAlert[] => {
  const cause = causes.find((one) => overlaps(one, alert.cause))
  if (cause === undefined) return alert.isTold ? [{ ...alert, goneAt: alert.goneAt ?? now }] : []
  if (!alert.isTold) return cause.isMuted === true ? [] : [{ ...alert, cause }]
  const about = [...new Set([...alert.cause.about, ...cause.about])]
  return [{ ...alert, cause: { ...alert.cause, about }, goneAt: null }]
}

/**
 * Updates the tracked alerts from the current problems. A problem keeps its alert while it involves any of
 * the same hosts, gets a new alert if it worsens, and is dropped if it ends before its alert is sent. A muted
 * problem gets no new alert, and its existing alert is resolved only when the problem ends.
 */
export const updateAlerts = (
  before: readonly TrackedAlert[],
  causes: readonly Summary[],
  { now, newId }: { readonly now: number; readonly newId: () => string },
): readonly TrackedAlert[] => {
  const kept = before.flatMap((alert) => refreshAlert(alert, causes, now))
  const isKnown = (cause: Summary): boolean =>
    kept.some((alert) => overlaps(cause, alert.cause) && !isWorse(cause, alert.cause))
  return [
    ...kept,
    ...causes
      .filter((cause) => cause.isMuted !== true && !isKnown(cause))
      .map((cause) => createAlert(cause, now, newId())),
  ]
}

/** True if an alert's next message should be sent now. During quiet hours, only urgent alerts are sent. */
export const isAlertDue = (
  { cause, since, goneAt, isTold, retryAt }: TrackedAlert,
  now: number,
  isQuiet: boolean,
): boolean => {
  if (now < retryAt || (isQuiet && !isUrgent(cause))) return false
  if (isTold) return goneAt !== null && now - goneAt >= DEBOUNCE_MS.over
  return now - since >= (cause.kind === 'plan' ? DEBOUNCE_MS.plan : DEBOUNCE_MS.begun)
}

/**
 * Returns the alert, updated after a delivery attempt. `isFinished` means that the message needs no retry.
 * The result is empty once the message that resolves the alert is finished.
 */
export const afterDeliveryAttempt = (
  alert: TrackedAlert,
  isFinished: boolean,
  now: number,
): readonly TrackedAlert[] => {
  const { tries, isTold } = alert
  if (isFinished) return isTold ? [] : [{ ...alert, isTold: true, tries: 0, retryAt: 0 }]
  return [
    {
      ...alert,
      tries: tries + 1,
      retryAt: now + Math.min(RETRY_DELAY_MS.longest, RETRY_DELAY_MS.first * 2 ** tries),
    },
  ]
}

/** Holds back all of a channel's alerts for as long as its service has asked, up to the longest retry delay. */
export const postponeAlerts = (
  alerts: readonly TrackedAlert[],
  { now, waitMs }: { readonly now: number; readonly waitMs: number },
): readonly TrackedAlert[] =>
  alerts.map((alert) => ({
    ...alert,
    retryAt: Math.max(alert.retryAt, now + Math.min(waitMs, RETRY_DELAY_MS.longest)),
  }))
