import * as z from 'zod'
import { ACCESS_ERRORS } from './errors/access.ts'
import { AGENT_UPDATE_ERRORS } from './errors/agent-updates.ts'
import { AGENT_ERRORS } from './errors/agents.ts'
import { API_ERRORS } from './errors/api.ts'
import { COMPATIBILITY_ERRORS } from './errors/compatibility.ts'
import { SYSTEM_ERRORS } from './errors/systems.ts'
import { DRILL_ERRORS } from './errors/drills.ts'
import { ETCD_ERRORS } from './errors/etcd.ts'
import { KUBECONFIG_ERRORS } from './errors/kubeconfigs.ts'
import { MAINTENANCE_ERRORS } from './errors/maintenance.ts'
import { OS_UPDATE_ERRORS } from './errors/os-updates.ts'
import { SNAPSHOT_ERRORS } from './errors/snapshots.ts'
import { STANDBY_ERRORS } from './errors/standbys.ts'
import { STEP_ERRORS } from './errors/steps.ts'
import { TARGET_ERRORS } from './errors/targets.ts'

/**
 * All error codes: for failed API requests, steps that a host rejects, and steps that fail. The error
 * reference page is generated from this table.
 */
export const ERRORS = {
  ...API_ERRORS,
  ...COMPATIBILITY_ERRORS,
  ...AGENT_ERRORS,
  ...AGENT_UPDATE_ERRORS,
  ...STEP_ERRORS,
  ...OS_UPDATE_ERRORS,
  ...SNAPSHOT_ERRORS,
  ...TARGET_ERRORS,
  ...STANDBY_ERRORS,
  ...DRILL_ERRORS,
  ...MAINTENANCE_ERRORS,
  ...ETCD_ERRORS,
  ...SYSTEM_ERRORS,
  ...ACCESS_ERRORS,
  ...KUBECONFIG_ERRORS,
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
  /** `message` describes this particular failure. The general cause and remedy come from {@link ERRORS}. */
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
