/**
 * Standalone program that sends requests to its targets four times a second, and prints a line for each: the
 * target's name, the Unix time in ms at which it began, and `ok` or `failed`. Usage: shop-probe.ts
 * NAME=dns://SERVER/DOMAIN NAME=http://ADDRESS/PATH…
 */
import { Resolver } from 'node:dns/promises'
import { get } from 'node:http'

const INTERVAL_MS = 250
const TIMEOUT_MS = 2000

const lookUp = async ({ host, pathname }: URL): Promise<boolean> => {
  const resolver = new Resolver({ timeout: TIMEOUT_MS, tries: 1 })
  resolver.setServers([host])
  return (await resolver.resolve4(pathname.slice(1)).catch(() => [])).length > 0
}

const fetchPage = (url: URL): Promise<boolean> =>
  new Promise((resolve) => {
    get(url, { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) }, (response) => {
      resolve(response.statusCode === 200)
      response.resume()
    }).on('error', () => resolve(false))
  })

const probe = async (target: string): Promise<void> => {
  const [name = '', address = ''] = target.split('=')
  const url = new URL(address)
  const startedAt = Date.now()
  const isOk = await (url.protocol === 'dns:' ? lookUp(url) : fetchPage(url))
  process.stdout.write(`${name} ${String(startedAt)} ${isOk ? 'ok' : 'failed'}\n`)
}

setInterval(() => {
  for (const target of process.argv.slice(2)) void probe(target)
}, INTERVAL_MS)
