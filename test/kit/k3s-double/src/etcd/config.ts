import { randomInt } from 'node:crypto'
import { existsSync } from 'node:fs'
import { stringify } from 'yaml'
import { clientUrl, memberName, peerUrl, withPort } from '../../../etcd-model/member.ts'
import type { K3sOptions } from '../config/options.ts'
import { readText, writeAtomically } from '../files.ts'
import { loopbackOf } from '../kubelet/addresses.ts'
import type { FakeK3sContext } from '../context.ts'

/**
 * How an etcd member starts: its initial cluster (`name=url`, including itself) and whether that cluster
 * exists already. With `alone` it listens only on loopback, and with `forced` it reuses its data as the only
 * member.
 */
export type EtcdStartOptions = {
  readonly cluster: readonly string[]
  readonly state: 'new' | 'existing'
  readonly alone?: boolean
  readonly forced?: boolean
}

/** The name, node address and options of this server's etcd member. */
export type LocalMember = {
  readonly context: FakeK3sContext
  readonly options: K3sOptions
  readonly name: string
  readonly ip: string
}

/** The directory with the member's data, configuration and name. */
export const etcdFolder = (context: FakeK3sContext): string => `${context.paths.db}/etcd`

/** The marker file that a cluster reset leaves until the next start, so the reset isn't repeated. */
export const clusterResetFlagPath = (context: FakeK3sContext): string => `${context.paths.db}/reset-flag`

/** Reads the member's name from `server/db/etcd/name`, generating it on first use. */
export function ensureMemberName(context: FakeK3sContext): string {
  const file = `${etcdFolder(context)}/name`
  const stored = readText(file)
  if (stored !== undefined && stored !== '') return stored
  const generated = memberName(context.node, randomInt(2 ** 32))
  writeAtomically(file, generated)
  return generated
}

/** True if this server's etcd has run before, which means its write-ahead log exists. */
export const isEtcdInitialized = (context: FakeK3sContext): boolean =>
  existsSync(`${etcdFolder(context)}/member/wal`)

const tls = (context: FakeK3sContext, pair: string, authority: string) => ({
  'cert-file': `${context.paths.tls}/etcd/${pair}.crt`,
  'client-cert-auth': true,
  'key-file': `${context.paths.tls}/etcd/${pair}.key`,
  'trusted-ca-file': `${context.paths.tls}/etcd/${authority}.crt`,
})

const typed = (value: string): string | number | boolean => {
  if (value === 'true' || value === 'false') return value === 'true'
  return /^\d+$/.test(value) ? Number(value) : value
}

/** Converts `etcd-arg` options to etcd config values, which override the k3s defaults. */
export const etcdArguments = (options: K3sOptions): Record<string, string | number | boolean> =>
  Object.fromEntries(
    options
      .all('etcd-arg')
      .map((text) => [
        text.split('=')[0]?.replace(/^-+/, '') ?? '',
        typed(text.split('=').slice(1).join('=')),
      ]),
  )

/**
 * Writes `server/db/etcd/config` with the settings that k3s uses, and returns its path. etcd ignores unknown
 * keys. `listen-client-http-urls` is omitted, because etcd 3.5 would then take port 2382 and stop serving
 * JSON on 2379, which members use to call each other.
 */
export function writeEtcdConfig(self: LocalMember, startOptions: EtcdStartOptions): string {
  const { context, ip } = self
  const own = startOptions.alone === true ? [] : [ip]
  const loopback = loopbackOf(ip)
  const config = {
    'advertise-client-urls': clientUrl(ip),
    // The default of k3s's etcd. Debian's older one has none when a config file is used.
    'auto-compaction-mode': 'periodic',
    'client-transport-security': tls(context, 'server-client', 'server-ca'),
    'data-dir': etcdFolder(context),
    'election-timeout': 5000,
    // This is on by default in this etcd version, but not when a config file is used.
    'enable-grpc-gateway': true,
    'experimental-initial-corrupt-check': true,
    'heartbeat-interval': 500,
    'initial-advertise-peer-urls': peerUrl(ip),
    'initial-cluster': startOptions.cluster.join(','),
    'initial-cluster-state': startOptions.state,
    'listen-client-urls': [loopback, ...own].map(clientUrl).join(','),
    'listen-metrics-urls': `http://${withPort(loopback, 2381)}`,
    'listen-peer-urls': [loopback, ...own].map(peerUrl).join(','),
    'log-outputs': ['stderr'],
    logger: 'zap',
    name: self.name,
    'peer-transport-security': tls(context, 'peer-server-client', 'peer-ca'),
    'snapshot-count': 10_000,
    ...(startOptions.forced === true ? { 'force-new-cluster': true } : {}),
    ...etcdArguments(self.options),
  }
  const file = `${etcdFolder(context)}/config`
  writeAtomically(file, stringify(config))
  return file
}
