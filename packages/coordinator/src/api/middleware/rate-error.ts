import { DroverError } from '@drover/protocol'

/** Thrown when a rate limit is exceeded. */
export class RateLimitError extends DroverError {
  /** The value of the Retry-After header: whole seconds, at least 1. */
  readonly retryAfter: number
  /** `message` names the limit, and `waitMs` is the time until the client may retry. */
  constructor(message: string, waitMs: number) {
    super('request.rate', message)
    this.retryAfter = Math.max(1, Math.ceil(Math.min(waitMs, 86_400_000) / 1000))
  }
}
