import type { WebTlsProblem } from '../../health/web-tls-state.ts'

/** A problem with the operator's certificate or its settings. */
export class WebTlsError extends Error implements WebTlsProblem {
  readonly reason: string
  readonly fix: string
  constructor(reason: string, fix: string) {
    super(reason)
    this.reason = reason
    this.fix = fix
  }
}

export const errorCodeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? ''
