import * as z from 'zod'
import { ACCESS_ERRORS } from './access.ts'
import { AGENT_ERRORS } from './agents.ts'
import { API_ERRORS } from './api.ts'
import { MAINTENANCE_ERRORS } from './maintenance.ts'
import { SNAPSHOT_ERRORS } from './snapshots.ts'
import { STEP_ERRORS } from './steps.ts'
import { VOLUME_ERRORS } from './volumes.ts'

/**
 * All error codes: for failed API requests, steps that a host rejects, and steps that fail. The error
 * reference page is generated from this table.
 */
export const ERRORS = {
  ...API_ERRORS,
  ...AGENT_ERRORS,
  ...STEP_ERRORS,
  ...SNAPSHOT_ERRORS,
  ...MAINTENANCE_ERRORS,
  ...ACCESS_ERRORS,
  ...VOLUME_ERRORS,
} as const

export type ErrorCode = keyof typeof ERRORS
const codes = Object.keys(ERRORS) as [ErrorCode, ...ErrorCode[]]
export const ErrorCodeSchema = z.enum(codes)

/**
 * Drover's only error class. It carries an error code, a specific message, and evidence (the command that ran
 * and its output, with secrets masked).
 */
export class DroverError extends Error {
  override readonly name = 'DroverError'
  readonly code: ErrorCode
  readonly evidence: string
  /** What the error is about, for a client that acts on it. */
  readonly subject: string | undefined
  /** `message` describes this particular failure. The general cause and remedy come from {@link ERRORS}. */
  constructor(
    code: ErrorCode,
    message: string,
    options: { readonly evidence?: string; readonly subject?: string; readonly cause?: unknown } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    this.evidence = options.evidence ?? ''
    this.subject = options.subject
  }
}
