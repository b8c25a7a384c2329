import type { IncomingMessage } from 'node:http'
import { setTimeout as wait } from 'node:timers/promises'
import { TIME_LIMITS_MS } from '../../base/time-limits.ts'
import { errorMessageOf } from '../../errors/error-message.ts'
import { describeStatus, isWebPage, retryAfterOf, WEB_PAGE_FAILURE } from '../../net/http-responses.ts'
import { type ProxySettings, proxySettingsFromEnv } from '../../net/proxy.ts'
import { followRedirects } from './http-request.ts'

const MAX_BODY_BYTES = 65_536
const TRANSIENT_FAILURE = /^no data|hung up|ECONNRESET|EPIPE|ETIMEDOUT|EAI_AGAIN|E(?:HOST|NET)UNREACH/
const HEADERS = { 'accept-encoding': 'identity', 'user-agent': 'drover' }
/**
 * The longest pause before a retry. A user is waiting for most lookups, so a response with a longer
 * Retry-After is reported as a failure.
 */
const MAX_PAUSE_MS = 10_000

/** `limitMs` is the time for one attempt, with its redirects and the complete response. */
export type LookupOptions = { readonly limitMs?: number; readonly proxies?: ProxySettings | undefined }

/** A redirect isn't followed if `endsAt` returns true for its target. */
type GetOptions = LookupOptions & { readonly endsAt?: (url: URL) => boolean }

/**
 * The response body, the target of a redirect that wasn't followed, or the reason that the lookup failed. A
 * failure's `status` is null if there was no response.
 */
type LookupResult = { readonly text: string; readonly location: string } | LookupFailure
type LookupFailure = {
  readonly failure: string
  readonly status: number | null
  /** How long to wait before another attempt, or null if another attempt would fail too. */
  readonly retryMs: number | null
}

/** Reads a response body as text, truncated to 64 KiB. */
const readText = async (response: IncomingMessage): Promise<string> => {
  let text = ''
  for await (const chunk of response as AsyncIterable<Buffer>) {
    text += chunk.toString('latin1')
    if (text.length > MAX_BODY_BYTES) break
  }
  return text.slice(0, MAX_BODY_BYTES)
}

const statusFailure = ({ statusCode: status = 0, headers }: IncomingMessage): LookupFailure => {
  const afterMs = retryAfterOf(headers)
  const failure = `it returned ${describeStatus(status, afterMs)}`
  if (status === 429) return { failure, status, retryMs: afterMs ?? 1_000 }
  return { failure, status, retryMs: status >= 500 ? (afterMs ?? 0) : null }
}

const connectionFailure = (error: unknown): LookupFailure => {
  const message = errorMessageOf(error).slice(0, 400)
  const { code = '' } = error as NodeJS.ErrnoException
  return {
    failure: message === 'aborted' ? 'the connection was cut off' : message,
    status: null,
    retryMs: TRANSIENT_FAILURE.test(`${message} ${code}`) ? 0 : null,
  }
}

const readResult = async (
  response: IncomingMessage,
  url: string,
  { endsAt }: GetOptions,
): Promise<LookupResult> => {
  const { statusCode: status = 0, headers } = response
  const { location = '' } = headers
  if (status >= 300 && status <= 399 && endsAt?.(new URL(location, url)) === true)
    return { text: '', location }
  if (status !== 200) return statusFailure(response)
  const text = await readText(response)
  return isWebPage(text) ? { failure: WEB_PAGE_FAILURE, status, retryMs: null } : { text, location: '' }
}

const getOnce = async (url: string, options: GetOptions): Promise<LookupResult> => {
  const { limitMs = TIME_LIMITS_MS.lookup, proxies = proxySettingsFromEnv({}) } = options
  const signal = AbortSignal.timeout(limitMs)
  try {
    const response = await followRedirects(new URL(url), {
      ...options,
      proxies,
      headers: HEADERS,
      timeoutMs: 2 * limitMs,
      signal,
    })
    return await readResult(response, url, options).finally(() => response.destroy())
  } catch (error) {
    if (!signal.aborted) return connectionFailure(error)
    return { failure: `no answer within ${String(limitMs / 1000)} s`, status: null, retryMs: 0 }
  }
}

/**
 * Gets a short text that isn't a web page, following redirects. Tries once more after a timeout, a broken
 * connection, a rate limit or a server's error.
 */
export const httpGetWithRetry = async (url: string, options: GetOptions): Promise<LookupResult> => {
  const first = await getOnce(url, options)
  if (!('failure' in first) || first.retryMs === null || first.retryMs > MAX_PAUSE_MS) return first
  await wait(first.retryMs)
  return getOnce(url, options)
}
