import type { FieldError } from '@drover/protocol'

/** An error that ends a command. Exit codes: 1 failed, 2 usage error, 3 waiting for approval or refused. */
export class CliError extends Error {
  override readonly name = 'CliError'
  readonly exitCode: 1 | 2 | 3
  readonly remedy: string
  readonly faults: readonly FieldError[]
  /** `remedy` tells the user what to do next. */
  constructor(
    exitCode: 1 | 2 | 3,
    message: string,
    details: { readonly remedy?: string; readonly faults?: readonly FieldError[] } = {},
  ) {
    super(message)
    this.exitCode = exitCode
    this.remedy = details.remedy ?? ''
    this.faults = details.faults ?? []
  }
}
