import { spawn } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { proxiesIn } from '@drover/protocol'
import { askFor } from '@drover/protocol/node'
import type { Context } from '../context.ts'
import { type Formed, FORMS, type Message } from '../core/notify/forms.ts'
import { type Address, openAddress, type ReceiverRow } from '../store/receivers.ts'

const LIMIT_MS = 10_000

/** Signs a webhook according to the Standard Webhooks spec, so that its libraries can verify it. */
const signed = ({ secret }: Address, { type, cause, at }: Message, body: string): Formed['headers'] => {
  const [id, time] = [`${cause}-${type}`, String(Math.floor(at / 1000))]
  const key = Buffer.from(secret.replace('whsec_', ''), 'base64')
  const signature = createHmac('sha256', key).update(`${id}.${time}.${body}`).digest('base64')
  return { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': `v1,${signature}` }
}

const post = async (
  { proxies = proxiesIn({}), version }: Context,
  to: string,
  { headers, body }: Formed,
): Promise<void> => {
  const all = {
    ...headers,
    'user-agent': `Drover/${version}`,
    'content-length': String(Buffer.byteLength(body)),
  }
  const answer = await askFor(new URL(to), {
    proxies,
    headers: all,
    body,
    timeoutMs: LIMIT_MS,
    signal: AbortSignal.timeout(LIMIT_MS),
  })
  answer.destroy()
  const { statusCode = 0 } = answer
  if (statusCode < 200 || statusCode > 299) throw new Error(`it answered ${String(statusCode)}`)
}

const mail = async (to: string, { headers, body }: Formed): Promise<void> => {
  const child = spawn('sendmail', ['-i', '--', to], {
    stdio: ['pipe', 'ignore', 'pipe'],
    timeout: LIMIT_MS,
    killSignal: 'SIGKILL',
  })
  let said = ''
  child.stderr.on('data', (text: Buffer) => (said = `${said}${text.toString()}`.slice(0, 200)))
  child.stdin.on('error', () => undefined)
  child.stdin.end(
    `${Object.entries({ to, ...headers })
      .map(([name, value]) => `${name}: ${value}\n`)
      .join('')}\n${body}`,
  )
  const [code] = (await once(child, 'close').catch(() => {
    throw new Error("there is no sendmail on the coordinator's machine: install msmtp-mta")
  })) as [number | null]
  if (code !== 0) throw new Error(`sendmail failed: ${said.trim() || 'it took too long, or said nothing'}`)
}

/** Makes one attempt to send an alert. Returns the channel's row, updated with the result. */
export const deliver = async (context: Context, row: ReceiverRow, message: Message): Promise<ReceiverRow> => {
  const { shown } = row
  try {
    const [address, formed] = [await openAddress(row, context.keys.kek), FORMS[shown.form](message)]
    const headers = { ...formed.headers, ...signed(address, message, formed.body) }
    await (shown.form === 'email'
      ? mail(address.to, formed)
      : post(context, address.to, { ...formed, headers }))
    return { ...row, shown: { ...shown, sentAt: message.at, failure: null } }
  } catch (error) {
    const { name, message: why, code } = error as NodeJS.ErrnoException
    return {
      ...row,
      shown: { ...shown, failure: name === 'AbortError' ? 'no answer within 10 s' : why || String(code) },
    }
  }
}
