import type { Ms } from '../base/ids.ts'

/** The likely cause of a response that isn't from the server that was asked, and the next step. */
export const PORTAL_HINT =
  'a captive portal or a proxy may be in the way: log in to the network, or allow this address there'

export const WEB_PAGE_FAILURE = `it answered with a web page; ${PORTAL_HINT}`

/**
 * Detects HTML by the content instead of the Content-Type, because some mirrors label every file without an
 * extension as HTML.
 */
export const isWebPage = (start: string): boolean =>
  /^[^\w<]{0,64}(?:<\?xml[^>]*>\s*)?<(?:!doctype html|html|head|body|meta|script|title|!--)/i.test(start)

/**
 * Parses a Retry-After header, in seconds or as a date, into ms from `now`. Returns null if it is missing or
 * invalid.
 */
export const parseRetryAfter = (header: string | undefined, now: number): Ms | null => {
  if (header === undefined) return null
  if (/^\d{1,9}(?:\.\d+)?$/.test(header.trim())) return Math.ceil(Number(header) * 1000)
  const at = Date.parse(header)
  return Number.isNaN(at) ? null : Math.max(0, at - now)
}

/** Reads a response's Retry-After. A date in it is compared with the server's own clock. */
export const retryAfterOf = (headers: {
  readonly 'retry-after'?: string | undefined
  readonly date?: string | undefined
}): Ms | null => {
  const afterMs = parseRetryAfter(headers['retry-after'], Date.parse(headers.date ?? ''))
  return Number.isNaN(afterMs) ? null : afterMs
}

/** Describes an error status, to follow "it returned". `afterMs` is the response's Retry-After. */
export const describeStatus = (status: number, afterMs: Ms | null): string => {
  if (status === 511) return `511; ${PORTAL_HINT}`
  const code = status === 429 ? '429 (too many requests)' : String(status)
  if (afterMs !== null) return `${code}, try again in ${String(Math.ceil(afterMs / 1000))} s`
  return status === 429 ? `${code}, try again later` : code
}
