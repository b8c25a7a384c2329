import * as z from 'zod'
import { ACCESS_ERRORS } from './errors/access.ts'
import { AGENT_ERRORS } from './errors/agents.ts'
import { API_ERRORS } from './errors/api.ts'
import { COMPATIBILITY_ERRORS } from './errors/compatibility.ts'
import { SNAPSHOT_ERRORS } from './errors/snapshots.ts'
import { STEP_ERRORS } from './errors/steps.ts'

/**
 * The one error table: REST problems, refused orders and failed steps, each in the file of its subject. The
 * reference page is made from it.
 */
export const ERRORS = {
  ...API_ERRORS,
  ...COMPATIBILITY_ERRORS,
  ...AGENT_ERRORS,
  ...STEP_ERRORS,
  ...SNAPSHOT_ERRORS,
  ...ACCESS_ERRORS,
} as const

/** A code of the error table. */
export type ErrorCode = keyof typeof ERRORS
const codes = Object.keys(ERRORS) as [ErrorCode, ...ErrorCode[]]
/** Accepts a code of the error table. */
export const ErrorCodeSchema = z.enum(codes)

/**
 * The one error class: a code of the table, what exactly happened, and the evidence (what was run, what came
 * back; secrets masked).
 */
export class DroverError extends Error {
  override readonly name = 'DroverError'
  readonly code: ErrorCode
  readonly evidence: string
  /** Says what happened in words for people; the table gives cause and remedy. */
  constructor(
    code: ErrorCode,
    message: string,
    options: { readonly evidence?: string; readonly cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    this.evidence = options.evidence ?? ''
  }
}
