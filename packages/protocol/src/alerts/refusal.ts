import { errorMessageOf } from '../errors/error-message.ts'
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

/** Reads `Retry-After`, which is a number of seconds or a date. */
const waitMsOf = (retryAfter: string | undefined, now: number): number => {
  const waitMs = /^\d+(?:\.\d+)?$/.test(retryAfter ?? '')
    ? Number(retryAfter) * 1000
    : Date.parse(retryAfter ?? '') - now
  return waitMs > 0 ? Math.ceil(waitMs) : 0
}

/** The parts of a URL after its scheme. Its login, path and query are secrets, which a response may repeat. */
const partsOf = (url: string): readonly string[] => url.split(/[/:@?&=#]+/).slice(1)

/**
 * Explains a refused alert. Only chat services' 404 is permanent: a reverse proxy also answers 404 while the
 * service behind it restarts.
 */
export const explainRefusal = (
  { status, body, retryAfter }: RefusedResponse,
  { format, url, now }: { readonly format: NotificationFormat; readonly url: string; readonly now: number },
): DeliveryFailure => {
  const secrets = partsOf(url).filter((part) => !/^[\w-]+(?:\.[a-z\d-]+)+$/.test(part))
  const line = redactSecrets(body, secrets)
    .replaceAll(/[\p{Cc}\p{Cf}\s]+/gu, ' ')
    .trim()
  return {
    text: `it answered ${String(status)}${line === '' ? '' : `: ${line.slice(0, MAX_BODY_CHARS)}`}`,
    waitMs: waitMsOf(retryAfter, now),
    isPermanent: (format === 'discord' || format === 'slack') && (status === 404 || status === 410),
  }
}

/** Explains a delivery that got no response. */
export const failureOfError = (error: Error): DeliveryFailure => ({
  text: ['AbortError', 'TimeoutError'].includes(error.name) ? 'no answer within 10 s' : errorMessageOf(error),
})
