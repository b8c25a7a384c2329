// What the guide promises, judged from what really happened, without the code under test.
import { type ClaimName, DAY_MS } from './events.ts'

/**
 * A backup as it was really made. `realAt` is by a clock that never jumps, and `jumps` counts those before
 * it.
 */
export type MadeBackup = {
  readonly snapshot: string
  readonly claim: ClaimName
  readonly volume: string
  readonly isEmpty: boolean
  readonly realAt: number
  readonly jumps: number
  /** Someone has accepted that it is empty. */
  isAccepted: boolean
  /** A lost disk has taken the last copy of some of its data. */
  isDestroyed: boolean
}

type Moment = { readonly keep: number; readonly realNow: number; readonly jumps: number }

/** Returns the backups of one claim that must still exist, each with the promise. `made` is newest first. */
export const promisedBackupsOf = (
  made: readonly MadeBackup[],
  { keep, realNow, jumps }: Moment,
): readonly (readonly [MadeBackup, string])[] => {
  const lastOfVolumes = [...Map.groupBy(made, ({ volume }) => volume).values()].flatMap((own) =>
    own.slice(0, 1),
  )
  // Each jump of the clock may take a day off.
  const isRecent = (one: MadeBackup): boolean => realNow - one.realAt < (30 - (jumps - one.jumps)) * DAY_MS
  const lastFull = made.find(({ isEmpty, isAccepted }) => !isEmpty || isAccepted)
  const because = (promise: string, backups: readonly MadeBackup[]) =>
    backups.filter(({ isDestroyed }) => !isDestroyed).map((backup) => [backup, promise] as const)
  return [
    ...because('it is one of the newest', made.slice(0, keep)),
    ...because("it is an earlier volume's last", lastOfVolumes.filter(isRecent)),
    ...because('it is the last full one', lastFull?.isEmpty === false ? [lastFull] : []),
  ]
}
