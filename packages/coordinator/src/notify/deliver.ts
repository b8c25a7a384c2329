import { spawn } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { proxySettingsFromEnv } from '@drover/protocol'
import { sendHttpRequest } from '@drover/protocol/node'
import type { Context } from '../context/context.ts'
import { type FormattedAlert, ALERT_FORMATTERS, type AlertPayload } from '../core/notify/alert-formats.ts'
import {
  type ChannelAddress,
  decryptChannelAddress,
  type NotificationChannelRow,
} from '../store/notification-channels.ts'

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

const post = async (
  { proxies = proxySettingsFromEnv({}), version }: Deps,
  to: string,
  { headers, body }: FormattedAlert,
): Promise<void> => {
  const all = {
    ...headers,
    'user-agent': `Drover/${version}`,
    'content-length': String(Buffer.byteLength(body)),
  }
  const response = await sendHttpRequest(new URL(to), {
    proxies,
    headers: all,
    body,
    timeoutMs: TIMEOUT_MS,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  response.destroy()
  const { statusCode = 0 } = response
  if (statusCode < 200 || statusCode > 299) throw new Error(`it answered ${String(statusCode)}`)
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
    throw new Error("there is no sendmail on the coordinator's machine: install msmtp-mta")
  })) as [number | null]
  if (code !== 0) throw new Error(`sendmail failed: ${stderr.trim() || 'it timed out or printed no error'}`)
}

/** Makes one attempt to send an alert. Returns the channel's row, updated with the result. */
export const deliverAlert = async (
  context: Deps,
  row: NotificationChannelRow,
  message: AlertPayload,
): Promise<NotificationChannelRow> => {
  const { shown } = row
  try {
    const [address, payload] = [
      await decryptChannelAddress(row, context.keys.kek),
      ALERT_FORMATTERS[shown.form](message),
    ]
    const headers = { ...payload.headers, ...signatureHeaders(address, message, payload.body) }
    await (shown.form === 'email'
      ? mail(address.to, payload)
      : post(context, address.to, { ...payload, headers }))
    return { ...row, shown: { ...shown, sentAt: message.at, failure: null } }
  } catch (error) {
    const { name, message: why, code } = error as NodeJS.ErrnoException
    return {
      ...row,
      shown: { ...shown, failure: name === 'AbortError' ? 'no answer within 10 s' : why || String(code) },
    }
  }
}
