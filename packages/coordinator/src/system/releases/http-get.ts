import type { IncomingMessage } from 'node:http'
import { type ProxySettings, proxySettingsFromEnv, TIME_LIMITS_MS } from '@drover/protocol'
import { followRedirects } from '@drover/protocol/node'

const MAX_BODY_BYTES = 65_536
const TRANSIENT_FAILURE = /^no (?:answer|data)|^aborted|hang up|ECONNRESET|ETIMEDOUT|EAI_AGAIN/
const HEADERS = { 'accept-encoding': 'identity', 'user-agent': 'drover-coordinator' }

/** `limitMs` is the time for one attempt, with its redirects and the complete response. */
export type LookupOptions = { readonly limitMs?: number; readonly proxies?: ProxySettings | undefined }

/** A redirect isn't followed if `endsAt` returns true for its target. */
type GetOptions = LookupOptions & { readonly endsAt?: (url: URL) => boolean }

/** A response, whose body is read only with status 200, or why there was none. */
export type LookupResult =
  | { readonly status: number; readonly location: string; readonly text: string }
  | { readonly failure: string; readonly isTransient: boolean }

/** Reads a response body as text, truncated to 64 KiB. */
const readText = async (response: IncomingMessage): Promise<string> => {
  let text = ''
  for await (const chunk of response as AsyncIterable<Buffer>) {
    text += chunk.toString('latin1')
    if (text.length > MAX_BODY_BYTES) break
  }
  return text.slice(0, MAX_BODY_BYTES)
}

const getOnce = async (
  url: string,
  { limitMs = TIME_LIMITS_MS.lookup, proxies = proxySettingsFromEnv({}), ...options }: GetOptions,
): Promise<LookupResult> => {
  const signal = AbortSignal.timeout(limitMs)
  try {
    const response = await followRedirects(new URL(url), {
      ...options,
      proxies,
      headers: HEADERS,
      timeoutMs: limitMs,
      signal,
    })
    const { statusCode: status = 0, headers } = response
    const text = status === 200 ? await readText(response) : ''
    response.destroy()
    return { status, location: headers.location ?? '', text }
  } catch (error) {
    const failure = describeFetchError(signal.aborted ? signal.reason : error, limitMs)
    return { failure, isTransient: TRANSIENT_FAILURE.test(failure) }
  }
}

/**
 * Sends a GET request and follows redirects. Tries once more after a timeout, a broken connection or a
 * server's error.
 */
export const httpGetWithRetry = async (url: string, options: GetOptions): Promise<LookupResult> => {
  const first = await getOnce(url, options)
  return ('failure' in first ? first.isTransient : first.status >= 500) ? getOnce(url, options) : first
}

/** Describes why a request got no response. */
const describeFetchError = (error: unknown, limitMs: number): string => {
  if (error instanceof Error && ['TimeoutError', 'AbortError'].includes(error.name))
    return `no answer within ${String(limitMs / 1000)} s`
  return error instanceof Error ? error.message.slice(0, 400) || 'no connection' : 'no connection'
}
