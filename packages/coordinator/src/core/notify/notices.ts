import { type Answer, CONCERNS } from '@drover/protocol/say'

/** One cause, and how far a receiver knows of it. */
export type Notice = {
  /** The same in both of its messages. */
  readonly id: string
  readonly cause: Answer
  readonly since: number
  /** Since when it no longer holds; null: it does. */
  readonly goneAt: number | null
  readonly isTold: boolean
  /** How often its next message has failed, and from when on that is tried again. */
  readonly tries: number
  readonly retryAt: number
}

/** In ms: how long something has to last, or to be over, before it is told; who plans mostly approves too. */
const HOLD = { begun: 30_000, plan: 15 * 60_000, over: 60_000 } as const
const PAUSE = { first: 10_000, longest: 3_600_000 } as const

const OF_HOSTS: readonly Answer['kind'][] = ['no-writes', 'all-silent', 'no-spare', 'silent', 'failed']
const familyOf = ({ kind, cluster }: Answer): string =>
  `${String(cluster)} ${OF_HOSTS.includes(kind) ? 'hosts' : kind}`

const overlaps = (one: Answer, other: Answer): boolean =>
  familyOf(one) === familyOf(other) && one.about.some((name) => other.about.includes(name))

const isWorse = (now: Answer, told: Answer): boolean =>
  CONCERNS.indexOf(now.kind) < CONCERNS.indexOf(told.kind)

/** What needs somebody. */
export const isCause = ({ mark }: Answer): boolean => mark === 'lost' || mark === 'silent' || mark === 'ask'

/** A cluster that nobody is heard from may be lost altogether. */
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
 * The notices after a look at what is going on. A cause stays the same one for as long as it is about any of
 * the same hosts; where it gets worse, that is one of its own. What ends before it was told is never told.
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

/** True where a message is to go out now; in quiet hours, only of what is lost. */
export const isDue = (
  { cause, since, goneAt, isTold, retryAt }: Notice,
  now: number,
  isQuiet: boolean,
): boolean => {
  if (now < retryAt || (isQuiet && !isUrgent(cause))) return false
  if (isTold) return goneAt !== null && now - goneAt >= HOLD.over
  return now - since >= (cause.kind === 'plan' ? HOLD.plan : HOLD.begun)
}

/** A notice after its message has arrived, or hasn't; none once its end is told. */
export const afterTry = (notice: Notice, hasArrived: boolean, now: number): readonly Notice[] => {
  const { tries, isTold } = notice
  if (hasArrived) return isTold ? [] : [{ ...notice, isTold: true, tries: 0, retryAt: 0 }]
  return [{ ...notice, tries: tries + 1, retryAt: now + Math.min(PAUSE.longest, PAUSE.first * 2 ** tries) }]
}
