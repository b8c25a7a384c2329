import type { AbsolutePath } from './path.ts'

/**
 * An HTTP request to this host. The method defaults to GET, or POST if there is a JSON body. Certificate
 * paths are read at call time, and `basic` is `user:password`.
 */
export type LoopbackRequest = {
  readonly url: string
  readonly ca?: AbsolutePath
  readonly cert?: AbsolutePath
  readonly key?: AbsolutePath
  /** The total time from the first byte sent to the last byte received. */
  readonly timeoutMs: number
  readonly body?: string
  /** The Accept header, if any. */
  readonly accept?: string
  /** The size at which the response body is truncated. Defaults to 64 KiB. */
  readonly maxBytes?: number
  readonly method?: 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  readonly basic?: string
}

export type LoopbackResponse = {
  readonly status: number
  readonly body: string
  /** The body was larger than `maxBytes`. */
  readonly isCutOff?: true
}

/** Sends an HTTP request to this host. Returns null if no complete response arrives in time. */
export type LoopbackClient = (request: LoopbackRequest) => Promise<LoopbackResponse | null>
