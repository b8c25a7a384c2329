import { getSystemErrorMessage } from 'node:util'
import { errorMessageOf, type ErrorCode, type FieldError } from '@drover/protocol'

type ErrorDetails = {
  readonly remedy?: string
  readonly faults?: readonly FieldError[]
  readonly code?: ErrorCode
  readonly subject?: string | undefined
}

/** An error that ends a command. Exit codes: 1 failed, 2 usage error, 3 waiting for approval or refused. */
export class CliError extends Error {
  override readonly name = 'CliError'
  readonly exitCode: 1 | 2 | 3
  readonly remedy: string
  readonly faults: readonly FieldError[]
  /** The coordinator's error code, or null if the error arose in the CLI. */
  readonly code: ErrorCode | null
  readonly subject: string | undefined
  /** `remedy` tells the user what to do next. */
  constructor(exitCode: 1 | 2 | 3, message: string, details: ErrorDetails = {}) {
    super(message)
    this.exitCode = exitCode
    this.remedy = details.remedy ?? ''
    this.faults = details.faults ?? []
    this.code = details.code ?? null
    this.subject = details.subject
  }
}

/** The coordinator can't answer at the moment, as during a restart or a takeover. */
export class OutageError extends CliError {}

/** The request or its response didn't fit the route, as happens between different releases. */
export class UnsupportedRequestError extends CliError {}

/** Ends a command with the exit code of a program that it ran, which has printed its own errors. */
export class ExitStatus extends Error {
  override readonly name = 'ExitStatus'
  readonly code: number
  constructor(code: number) {
    super(`exit code ${String(code)}`)
    this.code = code
  }
}

/** Describes a failed file operation in words, such as "no such file or directory" for ENOENT. */
export const fileErrorText = (error: unknown): string => {
  const { errno } = error as NodeJS.ErrnoException
  return errno === undefined ? errorMessageOf(error) : getSystemErrorMessage(errno)
}

/** Returns a command's error as a CliError, also if it is that of a file operation. Rethrows bugs. */
export const asCliError = (error: unknown): CliError => {
  if (error instanceof CliError) return error
  const { path, errno } = (error ?? {}) as NodeJS.ErrnoException
  if (path === undefined || errno === undefined) throw error
  return new CliError(1, `${path}: ${fileErrorText(error)}`, {
    remedy: 'Check the path and its permissions, then run the command again.',
  })
}

/** A rejection handler that turns a CliError into a value, so that all problems can be listed. Rethrows bugs. */
export const asProblem = (error: unknown): CliError => {
  if (error instanceof CliError) return error
  throw error
}

/** A rejection handler for optional data: turns a CliError into null, and rethrows bugs. */
export const nullOnCliError = (error: unknown): null => {
  if (error instanceof CliError) return null
  throw error
}

/** A `.catch` handler that turns the API's "not found" error into null. */
export const nullIfNotFound = (error: unknown): null => {
  if (isNotFoundError(error)) return null
  throw error
}

export const isNotFoundError = (error: unknown): error is CliError =>
  error instanceof CliError && error.code === 'resource.unknown'
