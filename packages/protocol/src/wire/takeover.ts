import * as z from 'zod'
import { base64UrlUpTo } from './encoded-schemas.ts'

/**
 * Epochs are grouped into terms. A start of the coordinator raises its epoch by one, and a recovery moves it
 * into a later term, which restarts of the old coordinator never reach.
 */
export const EPOCHS_PER_TERM = 1_000_000

export const termOf = (epoch: number): number => Math.floor(epoch / EPOCHS_PER_TERM)

/** Whether the coordinator with `epoch` has taken over from the one with `other`. */
export const isLaterTerm = (epoch: number, other: number): boolean => termOf(epoch) > termOf(other)

export const coordinatorUrlSchema = z
  .string()
  .max(256)
  .regex(/^https:\/\/[^\s/?#@]+$/)

/** The statement that a coordinator signs to prove its epoch and advertised addresses to another coordinator. */
export const epochStatementSchema = z.object({
  epoch: z.int().min(0),
  endpoints: z.array(coordinatorUrlSchema).max(16),
})
export type EpochStatement = z.infer<typeof epochStatementSchema>

/** A signed statement, with the key rotation records that lead to the key that signed it. */
export const SignedEpochStatementSchema = z.strictObject({
  statement: base64UrlUpTo(8_192),
  succession: z.array(base64UrlUpTo(1_024)).max(64),
})
export type SignedEpochStatement = z.infer<typeof SignedEpochStatementSchema>

/** The route at which a coordinator accepts the statement of another. */
export const EPOCH_STATEMENT_PATH = '/takeover'

/**
 * The information that a host needs if its coordinator is lost. `fallbacks` are the addresses at which a
 * recovered coordinator may appear, and `signed` is the statement to send to the old coordinator.
 */
export const takeoverInfoSchema = z.strictObject({
  fallbacks: z.array(coordinatorUrlSchema).max(16),
  signed: SignedEpochStatementSchema,
  /** The fallback addresses of standby coordinators, which take over automatically. */
  standbys: z.array(coordinatorUrlSchema).max(16).exactOptional(),
})
export type TakeoverInfo = z.infer<typeof takeoverInfoSchema>
