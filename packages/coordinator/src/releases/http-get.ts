import type { IncomingMessage } from 'node:http'
import type { ProxySettings } from '@drover/protocol'
import { followRedirects } from '@drover/protocol/node'

const MAX_BODY_BYTES = 65_536
const HEADERS = { 'accept-encoding': 'identity', 'user-agent': 'drover-coordinator' }

/** `limitMs` is the timeout. A redirect isn't followed if `endsAt` returns true for its target. */
type GetOptions = {
  readonly limitMs: number
  readonly proxies: ProxySettings
  readonly endsAt?: (url: URL) => boolean
}

/** Sends a GET request and follows redirects. The complete response must arrive within the timeout. */
export const httpGetWithTimeout = (
  from: URL,
  { limitMs, ...options }: GetOptions,
): Promise<IncomingMessage> =>
  followRedirects(from, {
    ...options,
    headers: HEADERS,
    timeoutMs: limitMs,
    signal: AbortSignal.timeout(limitMs),
  })

/** Reads a response body as text, truncated to 64 KiB. */
export const readResponseText = async (response: IncomingMessage): Promise<string> => {
  let text = ''
  for await (const chunk of response as AsyncIterable<Buffer>) {
    text += chunk.toString('latin1')
    if (text.length > MAX_BODY_BYTES) break
  }
  return text.slice(0, MAX_BODY_BYTES)
}

/** Describes why a request got no response. */
export const describeFetchError = (error: unknown, limitMs: number): string => {
  if (error instanceof Error && ['TimeoutError', 'AbortError'].includes(error.name))
    return `no answer within ${String(limitMs / 1000)} s`
  return error instanceof Error ? error.message.slice(0, 400) || 'no connection' : 'no connection'
}
