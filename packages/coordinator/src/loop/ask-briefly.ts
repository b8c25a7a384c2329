import type { IncomingMessage } from 'node:http'
import type { Proxies } from '@drover/protocol'
import { followRedirects } from '@drover/protocol/node'

const LARGEST = 65_536
const HEADERS = { 'accept-encoding': 'identity', 'user-agent': 'drover-coordinator' }

/**
 * The timeout, the proxies, and an optional test for a redirect target that is itself the result and needn't
 * be fetched.
 */
type Asked = {
  readonly limitMs: number
  readonly proxies: Proxies
  readonly endsAt?: (url: URL) => boolean
}

/** Sends a GET request and follows redirects. The complete response must arrive within the timeout. */
export const askBriefly = (from: URL, { limitMs, ...asked }: Asked): Promise<IncomingMessage> =>
  followRedirects(from, {
    ...asked,
    headers: HEADERS,
    timeoutMs: limitMs,
    signal: AbortSignal.timeout(limitMs),
  })

/** Reads a response body as text, truncated to 64 KiB. */
export const textOf = async (answer: IncomingMessage): Promise<string> => {
  let text = ''
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    text += chunk.toString('latin1')
    if (text.length > LARGEST) break
  }
  return text.slice(0, LARGEST)
}

/** Describes why a request got no response. */
export const reasonOf = (error: unknown, limitMs: number): string => {
  if (error instanceof Error && ['TimeoutError', 'AbortError'].includes(error.name))
    return `no answer within ${String(limitMs / 1000)} s`
  return error instanceof Error ? error.message.slice(0, 200) || 'no connection' : 'no connection'
}
