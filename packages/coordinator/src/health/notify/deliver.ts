import { spawn } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { proxySettingsFromEnv } from '@drover/protocol'
import { sendHttpRequest } from '@drover/protocol/node'
import type { Context } from '../../fleet/context.ts'
import { type FormattedAlert, ALERT_FORMATTERS, type AlertPayload } from '../../core/notify/alert-formats.ts'
import { type DeliveryFailure, explainRefusal, type RefusedResponse } from '../../core/notify/refusal.ts'
import {
  type ChannelAddress,
  decryptChannelAddress,
  type NotificationChannelRow,
} from '../../store/notification-channels.ts'

type Deps = Pick<Context, 'keys' | 'proxies' | 'version'>

const TIMEOUT_MS = 10_000

/** Signs a webhook according to the Standard Webhooks spec, so that its libraries can verify it. */
const signatureHeaders = (
  { secret }: ChannelAddress,
  { type, cause, at }: AlertPayload,
  body: string,
): FormattedAlert['headers'] => {
  const [id, time] = [`${cause}-${type}`, String(Math.floor(at / 1000))]
  const key = Buffer.from(secret.replace('whsec_', ''), 'base64')
  const signature = createHmac('sha256', key).update(`${id}.${time}.${body}`).digest('base64')
  return { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': `v1,${signature}` }
}

/** Returns the first chunk of a response's body, which has a service's reason for a refusal. */
const startOfBody = async (response: IncomingMessage): Promise<string> => {
  const first = await response[Symbol.asyncIterator]()
    .next()
    .catch(() => null)
  return first?.value instanceof Buffer ? first.value.toString('utf8', 0, 4096) : ''
}

/** Returns the response if the alert was refused, and otherwise null. */
const post = async (
  { proxies = proxySettingsFromEnv({}), version }: Deps,
  url: URL,
  { headers, body }: FormattedAlert,
): Promise<RefusedResponse | null> => {
  const all = {
    ...headers,
    'user-agent': `Drover/${version}`,
    'content-length': String(Buffer.byteLength(body)),
  }
  const response = await sendHttpRequest(url, {
    proxies,
    headers: all,
    body,
    timeoutMs: TIMEOUT_MS,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  const { statusCode: status = 0 } = response
  const refused =
    status >= 200 && status <= 299
      ? null
      : { status, body: await startOfBody(response), retryAfter: response.headers['retry-after'] }
  response.destroy()
  return refused
}

const mail = async (to: string, { headers, body }: FormattedAlert): Promise<void> => {
  const child = spawn('sendmail', ['-i', '--', to], {
    stdio: ['pipe', 'ignore', 'pipe'],
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  })
  let stderr = ''
  child.stderr.on('data', (text: Buffer) => (stderr = `${stderr}${text.toString()}`.slice(0, 200)))
  child.stdin.on('error', () => undefined)
  child.stdin.end(
    `${Object.entries({ to, ...headers })
      .map(([name, value]) => `${name}: ${value}\n`)
      .join('')}\n${body}`,
  )
  const [code] = (await once(child, 'close').catch(() => {
    throw new Error(
      "there is no sendmail on the coordinator's machine: install msmtp-mta, and give it an account in /etc/msmtprc",
    )
  })) as [number | null]
  if (code !== 0) throw new Error(`sendmail failed: ${stderr.trim() || 'it timed out or printed no error'}`)
}

const send = async (
  context: Deps,
  row: NotificationChannelRow,
  message: AlertPayload,
): Promise<DeliveryFailure | null> => {
  const { form: format } = row.shown
  const address = await decryptChannelAddress(row, context.keys.kek)
  const payload = ALERT_FORMATTERS[format](message)
  if (format === 'email') return mail(address.to, payload).then(() => null)
  const url = new URL(address.to)
  // Without this, Discord answers before it has saved the message, and reports no error.
  if (format === 'discord') url.searchParams.set('wait', 'true')
  const headers = { ...payload.headers, ...signatureHeaders(address, message, payload.body) }
  const refused = await post(context, url, { ...payload, headers })
  return refused === null ? null : explainRefusal(refused, { format, url: address.to, now: message.at })
}

/** Makes one attempt to send an alert. Returns the channel, updated with the result. */
export const deliverAlert = async (
  context: Deps,
  row: NotificationChannelRow,
  message: AlertPayload,
): Promise<NotificationChannelRow & { readonly failure: DeliveryFailure | null }> => {
  const failure = await send(context, row, message).catch(
    ({ name, message: why, code }: NodeJS.ErrnoException): DeliveryFailure => ({
      text: name === 'AbortError' ? 'no answer within 10 s' : why || String(code),
    }),
  )
  const result = failure === null ? { sentAt: message.at, failure: null } : { failure: failure.text }
  return { ...row, shown: { ...row.shown, ...result }, failure }
}
