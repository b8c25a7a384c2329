import type { IncomingMessage } from 'node:http'
import { sendHttpRequest, type HttpRequestOptions } from './http-request.ts'

const MAX_REDIRECTS = 5

/** Request options. A redirect is not followed if `endsAt` returns true for its URL. */
export type RedirectOptions = HttpRequestOptions & { readonly endsAt?: (url: URL) => boolean }

/** Plain HTTP can be tampered with in transit, except on loopback. */
export const isInsecureUrl = (url: string): boolean =>
  url.startsWith('http:') && !['127.0.0.1', 'localhost', '[::1]'].includes(new URL(url).hostname)

/**
 * Follows up to five redirects, choosing the proxy for each one. A redirect to a URL that matches `endsAt` is
 * returned instead of followed.
 */
export const followRedirects = async (
  from: URL,
  { endsAt = () => false, ...options }: RedirectOptions,
): Promise<IncomingMessage> => {
  let url = from
  for (let left = MAX_REDIRECTS; ; left -= 1) {
    const response = await sendHttpRequest(url, options)
    const { statusCode = 0, headers } = response
    if (statusCode < 300 || statusCode > 399 || headers.location === undefined || left === 0) return response
    url = new URL(headers.location, url)
    if (endsAt(url)) return response
    response.destroy()
    if (isInsecureUrl(url.href)) throw new Error(`it redirects to ${url.host} without HTTPS`)
  }
}
