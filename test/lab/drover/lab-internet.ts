import { spawnSync } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as z from 'zod'
import { until } from '../until.ts'
import type { VantagePoint } from '../vantage.ts'
import type { DroverLab } from './drover-lab.ts'

const OUTSIDE_SERVICES = fileURLToPath(new URL('outside-services.ts', import.meta.url))
const LETS_ENCRYPT = ['acme-v02.api.letsencrypt.org', 'acme-staging-v02.api.letsencrypt.org']
const WEBHOOK_HOST = 'chat.lab.test'
const PEBBLE_PORT = '14000'
const PEBBLE_MANAGEMENT = '127.0.0.1:15000'
const DNS_MANAGEMENT = '127.0.0.1:8055'

const WebhookSchema = z.object({ alerts: z.array(z.object({ labels: z.record(z.string(), z.string()) })) })

/** For `describe.skipIf`: checks for Debian's package `pebble`, and prints if it is missing. */
export const skipWithoutPebble = (scenario: string): boolean => {
  const isMissing =
    spawnSync('sh', ['-c', 'command -v pebble && command -v pebble-challtestsrv']).status !== 0
  if (isMissing) process.stdout.write(`${scenario}: skipped, because it needs Debian's package pebble\n`)
  return isMissing
}

export type LabInternet = {
  /** The self-signed certificate of the ACME server and the webhook, as PEM. */
  readonly serverCertificate: string
  /** The file with the root of the certificates that the ACME server issues. */
  readonly acmeRootFile: string
  readonly webhookUrl: string
  /** Returns the labels of each alert that the webhook has received. */
  readonly receivedAlerts: () => readonly Readonly<Record<string, string>>[]
  /** Returns the output of the DNS and ACME servers. */
  readonly log: () => string
}

/** Runs curl until it succeeds, and returns the body. */
const curlOnceUp = (from: VantagePoint, ...args: readonly string[]): Promise<string> =>
  until(`an answer to curl ${args.join(' ')}`, async () => {
    const { code, stdout } = await from.exec(['curl', '-fsk', '--noproxy', '*', ...args])
    return code === 0 ? stdout : null
  })

/**
 * Starts a DNS server on the lab's router, which the hosts already use, and Pebble and a webhook on the
 * outside machine. Let's Encrypt's names resolve to Pebble, so issuers need no change. `records` maps further
 * names to addresses. Everything ends with the lab.
 */
export const startLabInternet = async (
  { lab: { router, stranger }, adminDir }: DroverLab,
  records: Readonly<Record<string, string>>,
): Promise<LabInternet> => {
  const folder = join(adminDir, 'internet')
  mkdirSync(folder)
  const file = (name: string): string => join(folder, name)
  const start = (on: VantagePoint, argv: readonly string[]): void => {
    const log = openSync(file('log'), 'a')
    on.spawn(argv, { stdio: ['ignore', log, log] })
    closeSync(log)
  }
  const names = [...LETS_ENCRYPT, WEBHOOK_HOST]
  await stranger.exec([
    ...'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=lab'.split(' '),
    '-addext',
    `subjectAltName=${names.map((name) => `DNS:${name}`).join(',')}`,
    '-keyout',
    file('tls.key'),
    '-out',
    file('tls.crt'),
  ])
  const pebble = {
    listenAddress: `127.0.0.1:${PEBBLE_PORT}`,
    managementListenAddress: PEBBLE_MANAGEMENT,
    certificate: file('tls.crt'),
    privateKey: file('tls.key'),
    httpPort: 80,
    tlsPort: 443,
  }
  writeFileSync(file('pebble.json'), JSON.stringify({ pebble }))
  writeFileSync(file('alerts.jsonl'), '')
  const dns = `${router.address}:53`
  const unused = ['defaultIPv4', 'defaultIPv6', 'http01', 'https01', 'tlsalpn01'].map((flag) => `-${flag}=`)
  start(router, ['pebble-challtestsrv', `-dns01=${dns}`, `-management=${DNS_MANAGEMENT}`, ...unused])
  // By default, Pebble delays validations and rejects some nonces at random.
  const settings = ['PEBBLE_VA_NOSLEEP=1', 'PEBBLE_WFE_NONCEREJECT=0']
  start(stranger, ['env', ...settings, 'pebble', `-config=${file('pebble.json')}`, `-dnsserver=${dns}`])
  start(stranger, [process.execPath, OUTSIDE_SERVICES, folder, PEBBLE_PORT])
  const all = [...names.map((name) => [name, stranger.address] as const), ...Object.entries(records)]
  for (const [host, address] of all)
    await curlOnceUp(
      router,
      `http://${DNS_MANAGEMENT}/add-a`,
      '-d',
      JSON.stringify({ host, addresses: [address] }),
    )
  writeFileSync(file('root.pem'), await curlOnceUp(stranger, `https://${PEBBLE_MANAGEMENT}/roots/0`))
  return {
    serverCertificate: readFileSync(file('tls.crt'), 'utf8'),
    acmeRootFile: file('root.pem'),
    webhookUrl: `https://${WEBHOOK_HOST}/alerts`,
    receivedAlerts: () =>
      readFileSync(file('alerts.jsonl'), 'utf8')
        .split('\n')
        .slice(0, -1)
        .flatMap((line) => WebhookSchema.parse(JSON.parse(line)).alerts.map(({ labels }) => labels)),
    log: () => readFileSync(file('log'), 'utf8'),
  }
}
