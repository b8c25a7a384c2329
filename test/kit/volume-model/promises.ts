// What the guide promises, judged from what really happened, without the code under test.
import { type ClaimName, type Counts, DAY_MS, FULL_BYTES, HOUR_MS } from './events.ts'

export class BrokenPromise extends Error {}

/** A time by a clock that never jumps. `jumps` counts the jumps of the coordinator's clock before it. */
export type RealTime = { readonly realAt: number; readonly jumps: number }

/** A backup as it was really made. */
export type MadeBackup = RealTime & {
  readonly snapshot: string
  readonly claim: ClaimName
  readonly volume: string
  readonly bytes: number
  readonly set: { readonly id: string } | undefined
  /** None was due. */
  readonly isRequested: boolean
  /** Only the claim's own schedule has called for it. */
  readonly isExtra: boolean
  /** Its share of the claim's daily budget. */
  readonly cost: number
  /** Counts the losses of files before it, after which a history can have gaps. */
  readonly losses: number
  /** Someone has accepted its size. */
  isAccepted: boolean
  /** A lost disk has taken the last copy of some of its data. */
  isDestroyed: boolean
  /** It was deleted while no promise covered it. */
  isExpired: boolean
}

/** What the user has asked for with the specs so far. */
export type SpecHistory = {
  /** Null while backups are off. */
  counts: Counts | null
  /** The highest `keep` since a spec was last applied completely. */
  keep: number
  /** The backups that existed when the counts were last lowered, and when that spec was applied. */
  lowered: { readonly backups: ReadonlySet<string>; appliedAt: RealTime | null } | null
}

/** Each jump of the clock may take a day off. */
const isWithin = (days: number, from: RealTime, to: RealTime): boolean =>
  to.realAt - from.realAt < (days - (to.jumps - from.jumps)) * DAY_MS

/** Returns the backups of the last week that have more than twice the data of the newest, which is `made[0]`. */
export const backupsBeforeLoss = (made: readonly MadeBackup[]): readonly MadeBackup[] => {
  const [newest] = made
  const accepted = made.findIndex(({ isAccepted }) => isAccepted)
  return (accepted === -1 ? made : made.slice(0, accepted + 1)).filter(
    (one) =>
      newest !== undefined &&
      one.bytes > 2 * newest.bytes &&
      one.losses === newest.losses &&
      isWithin(6, one, newest),
  )
}

/** An extra backup never stands in for a regular one, and those of one day stay within the budget. */
export const checkExtraBackup = ([newest, ...earlier]: readonly MadeBackup[]): void => {
  const isUndisturbed = ({ jumps, losses }: MadeBackup) => jumps === newest.jumps && losses === newest.losses
  if (!newest.isExtra || !earlier.every(isUndisturbed)) return
  if (!earlier.some((one) => !one.isExtra && !one.isRequested && isWithin(0.25, one, newest)))
    throw new BrokenPromise(`${newest.snapshot} counts as extra, although a regular backup was due`)
  const today = earlier.filter(
    (one) => one.isExtra && one.volume === newest.volume && isWithin(1, one, newest),
  )
  const hours = (newest.realAt - (today.at(-1) ?? newest).realAt) / HOUR_MS
  // A quarter of the budget may be used at once.
  if (today.reduce((sum, { cost }) => sum + cost, 0) > 0.26 + hours / 24)
    throw new BrokenPromise(`${newest.snapshot} exceeds the budget`)
}

/** Returns the backups of one claim that must still exist, each with the promise. `made` is newest first. */
export const promisedBackupsOf = (
  made: readonly MadeBackup[],
  { counts, keep, lowered }: SpecHistory,
  now: RealTime,
): readonly (readonly [MadeBackup, string])[] => {
  const lastOfVolumes = [...Map.groupBy(made, ({ volume }) => volume).values()].flatMap((own) =>
    own.slice(0, 1),
  )
  const lastWithData = made.find(({ bytes, isAccepted }) => bytes > 0 || isAccepted)
  const requested = made.filter(({ isRequested }) => isRequested)
  const isInGrace = lowered !== null && (lowered.appliedAt === null || isWithin(7, lowered.appliedAt, now))
  const because = (promise: string, backups: readonly MadeBackup[]) =>
    backups
      .filter(({ isDestroyed, isExpired }) => !isDestroyed && !isExpired)
      .map((backup) => [backup, promise] as const)
  return [
    ...because('backups are off', counts === null ? made : []),
    ...because(
      'it is one of the newest scheduled ones',
      made.filter((one) => !one.isRequested && !one.isExtra).slice(0, keep),
    ),
    ...because('it is the newest', made.slice(0, 1)),
    ...because(
      'it is one of the newest four extra ones',
      made
        .filter((one) => one.isExtra)
        .slice(0, 4)
        .filter((one) => isWithin(1, one, now)),
    ),
    ...because('it is one of the newest requested ones', requested.slice(0, keep)),
    ...because(
      'it was requested today',
      requested.filter((one) => isWithin(1, one, now)),
    ),
    ...because(
      'the spec has changed lately',
      isInGrace ? made.filter((one) => lowered.backups.has(one.snapshot)) : [],
    ),
    ...because(
      "it is an earlier volume's last",
      lastOfVolumes.filter((one) => isWithin(30, one, now)),
    ),
    ...because('it is the last full one', lastWithData?.bytes === FULL_BYTES ? [lastWithData] : []),
  ]
}
