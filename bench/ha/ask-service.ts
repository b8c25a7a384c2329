/**
 * Standalone program that requests a NodePort Service five times a second, and counts the ready pods of the
 * namespace `default` twice a second. It prints `served`, `failed` or the count. Like a load balancer, it
 * tries one Node after another. Usage: ask-service.ts KUBECONFIG PORT ADDRESS…
 */
import { readFileSync } from 'node:fs'
import { get as getPlain, type IncomingMessage } from 'node:http'
import { get as getTls } from 'node:https'
import { text } from 'node:stream/consumers'
import { setTimeout as wait } from 'node:timers/promises'

const [kubeconfig = '', port = '', ...addresses] = process.argv.slice(2)
const pemOf = (field: string): Buffer =>
  Buffer.from(new RegExp(`${field}-data: (\\S+)`).exec(readFileSync(kubeconfig, 'utf8'))?.[1] ?? '', 'base64')
const credentials = {
  ca: pemOf('certificate-authority'),
  cert: pemOf('client-certificate'),
  key: pemOf('client-key'),
}

type Pod = {
  readonly metadata: { readonly deletionTimestamp?: string }
  readonly status: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] }
}

const firstAnswer = async <T>(ask: (address: string) => Promise<T>): Promise<T | null> => {
  for (const address of addresses) {
    const answer = await ask(address).catch(() => null)
    if (answer !== null) return answer
  }
  return null
}

const requestService = (address: string): Promise<string> =>
  new Promise<IncomingMessage>((resolve, reject) => {
    const options = { agent: false, signal: AbortSignal.timeout(2000) }
    getPlain(`http://${address}:${port}/`, options, resolve).on('error', reject)
  }).then(text)

const countReady = async (address: string): Promise<number> => {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { ...credentials, signal: AbortSignal.timeout(2000) }
    getTls(`https://${address}:6443/api/v1/namespaces/default/pods`, options, resolve).on('error', reject)
  })
  const { items } = JSON.parse(await text(response)) as { items: readonly Pod[] }
  return items.filter(
    ({ metadata, status: { conditions = [] } }) =>
      metadata.deletionTimestamp === undefined &&
      conditions.some(({ type, status }) => type === 'Ready' && status === 'True'),
  ).length
}

const print = (line: string): void => void process.stdout.write(`${line}\n`)

setInterval(
  () => void firstAnswer(requestService).then((body) => print(body === null ? 'failed' : 'served')),
  200,
)
for (;;) {
  const count = await firstAnswer(countReady)
  if (count !== null) print(String(count))
  await wait(500)
}
