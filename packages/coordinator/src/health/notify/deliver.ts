import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { proxySettingsFromEnv } from '@drover/protocol'
import {
  ALERT_FORMATTERS,
  type AlertPayload,
  type DeliveryFailure,
  failureOfError,
  type FormattedAlert,
} from '@drover/protocol/alerts'
import { postAlert } from '@drover/protocol/node'
import type { Context } from '../../fleet/context.ts'
import { decryptChannelAddress, type NotificationChannelRow } from '../../store/notification-channels.ts'

type Deps = Pick<Context, 'keys' | 'proxies' | 'version'>

const TIMEOUT_MS = 10_000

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
  { keys, proxies = proxySettingsFromEnv({}), version }: Deps,
  row: NotificationChannelRow,
  message: AlertPayload,
): Promise<DeliveryFailure | null> => {
  const { form: format } = row.shown
  const address = await decryptChannelAddress(row, keys.kek)
  return format === 'email'
    ? mail(address.to, ALERT_FORMATTERS.email(message)).then(() => null)
    : postAlert({ ...address, format }, message, { proxies, version })
}

export const testAlertOf = (
  { wallTime, settings }: Pick<Context, 'wallTime' | 'settings'>,
  by: string,
): AlertPayload => ({
  type: 'test',
  cause: randomUUID(),
  at: wallTime(),
  kind: 'well',
  mark: 'well',
  cluster: null,
  sentence: `This is a test alert from Drover, sent by ${by}.`,
  lines: [],
  url: `${settings.advertise[0] ?? ''}/`,
})

/** Makes one attempt to send an alert. Returns the channel, updated with the result. */
export const deliverAlert = async (
  context: Deps,
  row: NotificationChannelRow,
  message: AlertPayload,
): Promise<NotificationChannelRow & { readonly failure: DeliveryFailure | null }> => {
  const failure = await send(context, row, message).catch(failureOfError)
  const result = failure === null ? { sentAt: message.at, failure: null } : { failure: failure.text }
  return { ...row, shown: { ...row.shown, ...result }, failure }
}
