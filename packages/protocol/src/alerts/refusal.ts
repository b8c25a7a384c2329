import { errorMessageOf } from '../errors/error-message.ts'
import { isWebPage, parseRetryAfter, PORTAL_HINT, WEB_PAGE_FAILURE } from '../net/http-responses.ts'
import type { NotificationFormat } from '../resources/notification-channel.ts'
import { redactSecrets } from '../secrets/redact-secrets.ts'

/** A service's response to an alert that it didn't accept. */
type RefusedResponse = {
  readonly status: number
  /** The start of the response's body. */
  readonly body: string
  readonly retryAfter: string | undefined
}

/** Why a delivery failed, and what that means for the next attempt. */
export type DeliveryFailure = {
  readonly text: string
  /** How long the service wants no more requests. */
  readonly waitMs?: number
  /** The webhook was deleted, so a retry can't succeed. Discord blocks senders that keep trying. */
  readonly isPermanent?: boolean
}

const MAX_BODY_CHARS = 200

/** The parts of a URL after its scheme. Its login, path and query are secrets, which a response may repeat. */
const partsOf = (url: string): readonly string[] => url.split(/[/:@?&=#]+/).slice(1)

/**
 * Explains a refused alert. A 404 counts as permanent only from a chat service, because a reverse proxy also
 * answers 404 while the service behind it restarts.
 */
export const explainRefusal = (
  { status, body, retryAfter }: RefusedResponse,
  { format, url, now }: { readonly format: NotificationFormat; readonly url: string; readonly now: number },
): DeliveryFailure => {
  // Where a redirect leads isn't shown, because a login page's address often repeats the secret URL.
  if ((status >= 300 && status <= 399) || status === 511)
    return {
      text: `it answered ${String(status)}${status === 511 ? '' : ', a redirect'}; check the URL, or ${PORTAL_HINT}`,
    }
  const secrets = partsOf(url).filter((part) => !/^[\w-]+(?:\.[a-z\d-]+)+$/.test(part))
  const line = redactSecrets(body, secrets)
    .replaceAll(/[\p{Cc}\p{Cf}\s]+/gu, ' ')
    .trim()
  return {
    text: `it answered ${String(status)}${line === '' ? '' : `: ${line.slice(0, MAX_BODY_CHARS)}`}`,
    waitMs: parseRetryAfter(retryAfter, now) ?? 0,
    isPermanent: (format === 'discord' || format === 'slack') && (status === 404 || status === 410),
  }
}

/** hc-ping.com answers these with status 200 (healthchecks.io/docs/http_api). */
const IGNORED_PINGS: ReadonlyMap<string, string> = new Map([
  [
    'OK (not found)',
    'the service has no check with this URL. Copy the ping URL again, and replace the channel',
  ],
  [
    'OK (rate limited)',
    'the service dropped the ping, because this check gets too many. Give each coordinator its own check',
  ],
])

/** Explains a response with status 2xx whose body shows that the message didn't arrive, or returns null. */
export const explainFalseSuccess = (body: string, format: NotificationFormat): DeliveryFailure | null => {
  if (isWebPage(body)) return { text: `${WEB_PAGE_FAILURE}. Otherwise, check the URL` }
  const cause = format === 'heartbeat' ? IGNORED_PINGS.get(body.trim()) : undefined
  return cause === undefined ? null : { text: `it answered "${body.trim()}": ${cause}` }
}

/** Explains a delivery that got no response. */
export const failureOfError = (error: Error): DeliveryFailure => ({
  text: ['AbortError', 'TimeoutError'].includes(error.name) ? 'no answer within 10 s' : errorMessageOf(error),
})
