import { type Answer, CONCERNS } from '@drover/protocol/say'

/** One problem, and the state of its delivery to a notification channel. */
export type Notice = {
  /** Shared by the opening and the resolving message. */
  readonly id: string
  readonly cause: Answer
  readonly since: number
  /** When the problem ended, or null while it lasts. */
  readonly goneAt: number | null
  readonly isTold: boolean
  /** How many times delivery of the next message has failed. It is retried at `retryAt`. */
  readonly tries: number
  readonly retryAt: number
}

/**
 * How long a problem must last, or be over, before a message is sent. A pending plan gets longer, because its
 * author usually approves it soon.
 */
const HOLD = { begun: 30_000, plan: 15 * 60_000, over: 60_000 } as const
const PAUSE = { first: 10_000, longest: 3_600_000 } as const

const OF_HOSTS: readonly Answer['kind'][] = ['no-writes', 'all-silent', 'no-spare', 'silent', 'failed']
const familyOf = ({ kind, cluster }: Answer): string =>
  `${String(cluster)} ${OF_HOSTS.includes(kind) ? 'hosts' : kind}`

const overlaps = (one: Answer, other: Answer): boolean =>
  familyOf(one) === familyOf(other) && one.about.some((name) => other.about.includes(name))

const isWorse = (now: Answer, told: Answer): boolean =>
  CONCERNS.indexOf(now.kind) < CONCERNS.indexOf(told.kind)

/** True if a summary describes a problem that needs the operator. */
export const isCause = ({ mark }: Answer): boolean => mark === 'lost' || mark === 'silent' || mark === 'ask'

/** A cluster whose hosts are all unreachable may be lost entirely, so it counts as urgent. */
const isUrgent = ({ mark, kind }: Answer): boolean => mark === 'lost' || kind === 'all-silent'

const fresh = (cause: Answer, now: number, id: string): Notice => ({
  id,
  cause,
  since: now,
  goneAt: null,
  isTold: false,
  tries: 0,
  retryAt: 0,
})

const followUp = (notice: Notice, causes: readonly Answer[], now: number): readonly Notice[] => {
  const cause = causes.find((one) => overlaps(one, notice.cause))
  if (cause === undefined) return notice.isTold ? [{ ...notice, goneAt: notice.goneAt ?? now }] : []
  if (!notice.isTold) return [{ ...notice, cause }]
  const about = [...new Set([...notice.cause.about, ...cause.about])]
  return [{ ...notice, cause: { ...notice.cause, about }, goneAt: null }]
}

/**
 * Updates the tracked alerts from the current problems. A problem keeps its alert while it involves any of
 * the same hosts, and gets a new one if it worsens. A problem that ends before its alert is sent is dropped.
 */
export const updateNotices = (
  before: readonly Notice[],
  causes: readonly Answer[],
  { now, newId }: { readonly now: number; readonly newId: () => string },
): readonly Notice[] => {
  const kept = before.flatMap((notice) => followUp(notice, causes, now))
  const isKnown = (cause: Answer): boolean =>
    kept.some((notice) => overlaps(cause, notice.cause) && !isWorse(cause, notice.cause))
  return [...kept, ...causes.filter((cause) => !isKnown(cause)).map((cause) => fresh(cause, now, newId()))]
}

/** True if an alert's next message should be sent now. During quiet hours, only urgent alerts are sent. */
export const isDue = (
  { cause, since, goneAt, isTold, retryAt }: Notice,
  now: number,
  isQuiet: boolean,
): boolean => {
  if (now < retryAt || (isQuiet && !isUrgent(cause))) return false
  if (isTold) return goneAt !== null && now - goneAt >= HOLD.over
  return now - since >= (cause.kind === 'plan' ? HOLD.plan : HOLD.begun)
}

/** Updates an alert after a delivery attempt. Returns no alert once its resolution has been delivered. */
export const afterTry = (notice: Notice, hasArrived: boolean, now: number): readonly Notice[] => {
  const { tries, isTold } = notice
  if (hasArrived) return isTold ? [] : [{ ...notice, isTold: true, tries: 0, retryAt: 0 }]
  return [{ ...notice, tries: tries + 1, retryAt: now + Math.min(PAUSE.longest, PAUSE.first * 2 ** tries) }]
}
