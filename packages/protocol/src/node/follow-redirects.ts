import type { IncomingMessage } from 'node:http'
import { askFor, type Asking } from './ask-for.ts'

const REDIRECTS = 5

/** Request options, plus `endsAt` to stop at a redirect to a matching URL. */
export type Following = Asking & { readonly endsAt?: (url: URL) => boolean }

/** Plain HTTP can be tampered with in transit, except on loopback. */
export const isPlain = (url: string): boolean =>
  url.startsWith('http:') && !['127.0.0.1', 'localhost', '[::1]'].includes(new URL(url).hostname)

/**
 * Follows up to five redirects, choosing the proxy for each one. A redirect to a URL that matches `endsAt` is
 * returned instead of followed.
 */
export const followRedirects = async (
  from: URL,
  { endsAt = () => false, ...asking }: Following,
): Promise<IncomingMessage> => {
  let url = from
  for (let left = REDIRECTS; ; left -= 1) {
    const answer = await askFor(url, asking)
    const { statusCode = 0, headers } = answer
    if (statusCode < 300 || statusCode > 399 || headers.location === undefined || left === 0) return answer
    url = new URL(headers.location, url)
    if (endsAt(url)) return answer
    answer.destroy()
    if (isPlain(url.href)) throw new Error(`it redirects to ${url.host} without HTTPS`)
  }
}
