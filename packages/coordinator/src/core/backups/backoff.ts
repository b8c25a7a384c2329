import { HOUR_MS, MINUTE_MS, type Ms, SECOND_MS, type Time } from '@drover/protocol'

const inUnits = (unit: Ms, delays: readonly number[]): readonly Ms[] => delays.map((delay) => delay * unit)

/** For each kind of transfer, the delay after one failure, after two in a row, and so on. The last repeats. */
const DELAYS_MS = {
  /** To the coordinator's disk, from a server or another location. */
  coordinator: inUnits(MINUTE_MS, [1, 5, 15, 60]),
  /** From a server that has refused to upload. */
  refused: inUnits(HOUR_MS, [1, 4, 12, 24]),
  target: inUnits(SECOND_MS, [5, 10, 20, 40, 80, 160, 300]),
  host: inUnits(SECOND_MS, [15, 60, 240, 960, 3600]),
  /** Of a lost repository from its copies, which a recovery waits for. */
  fetch: inUnits(SECOND_MS, [5, 10, 20, 40, 60]),
  standby: inUnits(SECOND_MS, [30]),
}

/** The number of consecutive failures of a transfer, and the time that the retry delay counts from. */
export type BackupAttempts = { readonly failed: number; readonly at: Time }

export type BackupFailure = BackupAttempts & { readonly message: string }

export const countFailure = (before: BackupAttempts | undefined, at: Time): BackupAttempts => ({
  failed: (before?.failed ?? 0) + 1,
  at,
})

export const isRetryDue = (
  kind: keyof typeof DELAYS_MS,
  attempts: BackupAttempts | undefined,
  now: Time,
): boolean => {
  const delays = DELAYS_MS[kind]
  // After the clock was set back, the last attempt lies in the future.
  if (attempts === undefined || attempts.at > now) return true
  return now - attempts.at >= (delays[Math.min(attempts.failed, delays.length) - 1] ?? 0)
}
