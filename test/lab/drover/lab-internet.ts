import { spawnSync } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runOrThrow } from '../command.ts'
import type { Host } from '../host.ts'
import type { Lab } from '../lab.ts'
import { runInNamespace } from '../network.ts'
import { until } from '../until.ts'
import type { VantagePoint } from '../vantage.ts'
import { OUTSIDE_HOSTS } from './outside-hosts.ts'

const OUTSIDE_SERVICES = fileURLToPath(new URL('outside-services.ts', import.meta.url))
const PEBBLE_PORT = '14000'
const PEBBLE_MANAGEMENT = '127.0.0.1:15000'
const DNS_MANAGEMENT = '127.0.0.1:8055'
export const REGISTRY_PORT = '5000'
/** The IPv6 address of every outside name. The router drops its packets without an answer. */
const DEAD_IPV6 = '2001:db8:dead::1'
/** The prefix of the private IPv6 addresses, as a home router without working IPv6 hands them out. */
const LAN_IPV6 = 'fd0b::'

const PROGRAMS = ['pebble', 'pebble-challtestsrv', 'docker-registry', 'skopeo', 'vde_switch', 'wirefilter']

/**
 * For `describe.skipIf`: checks for the programs of the lab's Internet and its slow line, and prints what is
 * missing.
 */
export const skipWithoutLabInternet = (scenario: string): boolean => {
  const missing = PROGRAMS.filter((name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0)
  if (missing.length > 0)
    process.stdout.write(
      `${scenario}: skipped, because it needs ${missing.join(', ')}. To install: node scripts/set-up.ts\n`,
    )
  return missing.length > 0
}

export type LabInternet = {
  readonly lab: Lab
  /** What the services serve and log. `outside-services.ts` lists its files. */
  readonly folder: string
  /** The file with the certificate of all outside names, which is its own CA. */
  readonly caFile: string
  /** The file with the root of the certificates that the ACME server issues. */
  readonly acmeRootFile: string
  readonly webhookUrl: string
  /** Returns the JSON body of each request that the webhook has received. */
  readonly receivedWebhooks: () => readonly unknown[]
  /** Returns a line for each finished request: its time, status, method and URL. */
  readonly requests: () => string
  /** Returns the output of the servers. */
  readonly log: () => string
}

type InternetSpec = {
  /** A new folder. */
  readonly folder: string
  /** Further names for the outside machine. */
  readonly names?: readonly string[]
  /** Further names with their addresses. */
  readonly records?: Readonly<Record<string, string>>
}

/** Runs curl until it succeeds, and returns the body. */
export const curlOnceUp = (from: VantagePoint, ...args: readonly string[]): Promise<string> =>
  until(`an answer to curl ${args.join(' ')}`, async () => {
    const { code, stdout } = await from.exec(['curl', '-fsk', '--noproxy', '*', ...args])
    return code === 0 ? stdout : null
  })

/**
 * Starts a server that logs to the folder. It ends with the lab, and outlives this process if the lab is
 * kept.
 */
export const startService = (on: VantagePoint, folder: string, argv: readonly string[]): void => {
  const log = openSync(join(folder, 'log'), 'a')
  on.spawn(argv, { stdio: ['ignore', log, log], detached: true }).unref()
  closeSync(log)
}

const makeCertificate = (folder: string, names: readonly string[]): Promise<string> =>
  runOrThrow(
    [
      ...'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=lab'.split(' '),
      ...'-keyout tls.key -out tls.crt -addext'.split(' '),
      `subjectAltName=${names.map((name) => `DNS:${name}`).join(',')}`,
    ],
    { cwd: folder },
  )

const startDns = async (
  { router, stranger }: Lab,
  { folder, names, records }: Required<InternetSpec>,
): Promise<void> => {
  const unused = ['defaultIPv4', 'defaultIPv6', 'http01', 'https01', 'tlsalpn01'].map((flag) => `-${flag}=`)
  const listeners = [`-dns01=${router.address}:53`, `-management=${DNS_MANAGEMENT}`]
  startService(router, folder, ['pebble-challtestsrv', ...listeners, ...unused])
  const add = (type: 'a' | 'aaaa', host: string, address: string): Promise<string> => {
    const record = JSON.stringify({ host, addresses: [address] })
    return curlOnceUp(router, `http://${DNS_MANAGEMENT}/add-${type}`, '-d', record)
  }
  for (const name of names)
    await Promise.all([add('a', name, stranger.address), add('aaaa', name, DEAD_IPV6)])
  for (const [name, address] of Object.entries(records)) await add('a', name, address)
}

const startPebble = async ({ router, stranger }: Lab, folder: string): Promise<void> => {
  const pebble = {
    listenAddress: `127.0.0.1:${PEBBLE_PORT}`,
    managementListenAddress: PEBBLE_MANAGEMENT,
    certificate: join(folder, 'tls.crt'),
    privateKey: join(folder, 'tls.key'),
    httpPort: 80,
    tlsPort: 443,
  }
  const config = join(folder, 'pebble.json')
  writeFileSync(config, JSON.stringify({ pebble }))
  // By default, Pebble delays validations and rejects some nonces at random.
  const settings = ['PEBBLE_VA_NOSLEEP=1', 'PEBBLE_WFE_NONCEREJECT=0']
  const options = [`-config=${config}`, `-dnsserver=${router.address}:53`]
  startService(stranger, folder, ['env', ...settings, 'pebble', ...options])
  writeFileSync(join(folder, 'root.pem'), await curlOnceUp(stranger, `https://${PEBBLE_MANAGEMENT}/roots/0`))
}

/**
 * Starts a DNS server on the lab's router, and the services of `outside-services.ts` on the outside machine,
 * under their real names. Everything ends with the lab.
 */
export const startLabInternet = async (
  lab: Lab,
  { folder, names: moreNames = [], records = {} }: InternetSpec,
): Promise<LabInternet> => {
  mkdirSync(folder)
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
  const names = [...new Set([...Object.values(OUTSIDE_HOSTS), ...moreNames])]
  for (const name of ['webhooks.jsonl', 'ntfy.log', 'requests.log']) writeFileSync(join(folder, name), '')
  await makeCertificate(folder, names)
  startService(lab.stranger, folder, [process.execPath, OUTSIDE_SERVICES, folder, PEBBLE_PORT, REGISTRY_PORT])
  await Promise.all([startDns(lab, { folder, names, records }), startPebble(lab, folder)])
  await curlOnceUp(lab.stranger, 'https://127.0.0.1/directory', '-H', `Host: ${OUTSIDE_HOSTS.letsEncrypt}`)
  return {
    lab,
    folder,
    caFile: join(folder, 'tls.crt'),
    acmeRootFile: join(folder, 'root.pem'),
    webhookUrl: `https://${OUTSIDE_HOSTS.webhook}/alerts`,
    receivedWebhooks: () =>
      read('webhooks.jsonl')
        .split('\n')
        .slice(0, -1)
        .map((line): unknown => JSON.parse(line)),
    requests: () => read('requests.log'),
    log: () => read('log'),
  }
}

/** Makes a host use the lab's DNS server, and trust the CA of the outside names. */
export const trustLabInternet = async ({ lab, caFile }: LabInternet, host: Host): Promise<void> => {
  await host.writeFile('/etc/resolv.conf', `nameserver ${lab.gateway}\n`)
  await host.writeFile('/usr/local/share/ca-certificates/lab.crt', readFileSync(caFile))
  await host.must('update-ca-certificates')
}

/**
 * Makes the hosts and the admin machine use the lab's DNS server, and gives them an IPv6 route that leads
 * nowhere. The hosts also trust the CA. The admin machine shares this machine's files, so its commands must
 * name `caFile` themselves.
 */
export const connectToLabInternet = async (internet: LabInternet): Promise<void> => {
  const { lab } = internet
  await runInNamespace(lab.name, 'router', [
    `ip addr add ${LAN_IPV6}1/64 dev br0 nodad`,
    `ip route add blackhole ${DEAD_IPV6}`,
  ])
  await runInNamespace(lab.name, 'admin', [
    `ip addr add ${LAN_IPV6}2/64 dev eth0 nodad`,
    `ip route add default via ${LAN_IPV6}1`,
    // Its resolv.conf is this machine's, and may name a loopback address.
    'echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet',
    `nft 'table ip dns {
      chain output { type nat hook output priority -100; meta l4proto { tcp, udp } th dport 53 dnat to ${lab.gateway}; }
      chain postrouting { type nat hook postrouting priority 100; ip saddr 127.0.0.0/8 oifname eth0 masquerade; }
    }'`,
  ])
  for (const host of lab.hosts()) {
    const address = `${LAN_IPV6}${host.address.split('.').at(-1) ?? ''}/64`
    const ipv6 = `[Network]\nAddress=${address}\nGateway=${LAN_IPV6}1\n`
    await host.writeFile('/etc/systemd/network/10-eth0.network.d/ipv6.conf', ipv6)
    await trustLabInternet(internet, host)
    await host.must('networkctl reload')
    await until(`the routes of ${host.name}`, async () => {
      const { code } = await host.sh(
        `ip route get ${lab.stranger.address}; ip route get ${DEAD_IPV6} | grep 'src ${LAN_IPV6}'`,
      )
      return code === 0 || null
    })
  }
}
