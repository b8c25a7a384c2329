import { createHmac } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { ALERT_FORMATTERS, type AlertPayload, type FormattedAlert } from '../../alerts/alert-formats.ts'
import { type DeliveryFailure, explainFalseSuccess, explainRefusal } from '../../alerts/refusal.ts'
import type { ProxySettings } from '../../net/proxy.ts'
import type { NotificationFormat } from '../../resources/notification-channel.ts'
import { sendHttpRequest } from './http-request.ts'

/** A notification channel with a URL, and the secret that signs its alerts. */
type WebChannel = {
  readonly format: Exclude<NotificationFormat, 'email'>
  readonly to: string
  readonly secret: string
}
type Sender = { readonly proxies: ProxySettings; readonly version: string }

const TIMEOUT_MS = 10_000

/** Signs a webhook according to the Standard Webhooks spec, so that its libraries can verify it. */
const signatureHeaders = (
  { secret }: WebChannel,
  { type, cause, at }: AlertPayload,
  body: string,
): FormattedAlert['headers'] => {
  const id = `${cause}-${type}`
  const time = String(Math.floor(at / 1000))
  const key = Buffer.from(secret.replace('whsec_', ''), 'base64')
  const signature = createHmac('sha256', key).update(`${id}.${time}.${body}`).digest('base64')
  return { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': `v1,${signature}` }
}

/** Returns the first chunk of a response's body, where a service explains why it refused an alert. */
const startOfBody = async (response: IncomingMessage): Promise<string> => {
  const first = await response[Symbol.asyncIterator]()
    .next()
    .catch(() => null)
  return first?.value instanceof Buffer ? first.value.toString('utf8', 0, 4096) : ''
}

const contentOf = (
  channel: WebChannel,
  alert: AlertPayload,
): Pick<FormattedAlert, 'headers'> & Partial<FormattedAlert> => {
  if (channel.format === 'heartbeat') return { headers: {} }
  const { headers, body } = ALERT_FORMATTERS[channel.format](alert)
  const length = String(Buffer.byteLength(body))
  return {
    headers: { ...headers, ...signatureHeaders(channel, alert, body), 'content-length': length },
    body,
  }
}

/**
 * Posts an alert to a channel, and returns why it was refused, or null. A heartbeat gets a plain GET instead.
 * Throws if there is no response.
 */
export const postAlert = async (
  channel: WebChannel,
  alert: AlertPayload,
  { proxies, version }: Sender,
): Promise<DeliveryFailure | null> => {
  const { format, to } = channel
  const content = contentOf(channel, alert)
  const url = new URL(to)
  // Without this, Discord answers before it has saved the message, and reports no error.
  if (format === 'discord') url.searchParams.set('wait', 'true')
  const response = await sendHttpRequest(url, {
    ...content,
    proxies,
    headers: { ...content.headers, 'user-agent': `Drover/${version}` },
    timeoutMs: TIMEOUT_MS,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  const { statusCode: status = 0, headers } = response
  const isSuccess = status >= 200 && status <= 299
  // The user's own webhook may answer with anything, even a web page.
  const body = isSuccess && format === 'webhook' ? '' : await startOfBody(response)
  response.destroy()
  if (isSuccess) return explainFalseSuccess(body, format)
  return explainRefusal(
    { status, body, retryAfter: headers['retry-after'] },
    { format, url: to, now: alert.at },
  )
}
