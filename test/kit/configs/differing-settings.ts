// This comparison shares no code with Drover's own, which it checks. It equates only what k3s equates.
import { type ClusterSpec, type K3sConfig, renderK3sConfig } from '@drover/protocol'
import { parse } from 'yaml'
import { commaListOf, type CorpusHost, listOf, type Settings } from './corpus.ts'

/** What a host got: Drover's config file, and the spec, which holds the snapshot schedule. */
export type Written = { readonly config: K3sConfig; readonly snapshots: ClusterSpec['snapshots'] }

/** Drover has token files of its own, and takes the snapshots itself. */
const REPLACED = /^(?:(?:agent-)?token(?:-file)?|etcd-disable-snapshots)$/
const ORDERED_LISTS = ['cluster-cidr', 'cluster-dns', 'node-external-ip', 'node-ip', 'service-cidr']
const SETS = ['disable', 'node-label', 'node-taint', 'tls-san']
/** Drover states etcd's timing, which k3s otherwise chooses. */
const ETCD_TIMING = /^(?:heartbeat-interval|election-timeout)=/

const argName = (arg: string): string => arg.replace(/[+-]?(?:=.*)?$/, '')

const valuesOf = (flag: string, value: Settings[string] | undefined): readonly string[] => {
  if (value === false && flag !== 'tls-san-security') return []
  if (flag === 'write-kubeconfig-mode') return listOf(value).map((mode) => String(Number.parseInt(mode, 8)))
  if (ORDERED_LISTS.includes(flag)) return commaListOf(value)
  if (SETS.includes(flag))
    return commaListOf(value)
      .map((item) => item.replace(/=(?=:|$)/, ''))
      .toSorted()
  if (!flag.endsWith('-arg')) return listOf(value)
  return listOf(value)
    .map((arg) => arg.replace(/^--/, ''))
    .toSorted((a, b) => argName(a).localeCompare(argName(b)))
}

/** What k3s uses for the flags that Drover always writes. */
const defaultsOf = ({ name, role, settings, nodeIps }: CorpusHost): Settings => {
  const node = { 'flannel-iface': 'eth0', 'node-ip': [...nodeIps], 'node-name': name }
  if (role === 'agent') return node
  const isIpv6 = nodeIps[0].includes(':')
  return {
    ...node,
    'advertise-address': commaListOf(settings['node-external-ip'])[0] ?? nodeIps[0],
    'cluster-cidr': isIpv6 ? 'fd00:42::/56' : '10.42.0.0/16',
    'service-cidr': isIpv6 ? 'fd00:43::/112' : '10.43.0.0/16',
    'write-kubeconfig-mode': '600',
  }
}

/** Adds the names that k3s always puts into its certificate. */
const certificateNames = (settings: Settings): readonly string[] =>
  [
    ...new Set([
      ...['tls-san', 'node-ip', 'node-external-ip', 'node-name', 'advertise-address'].flatMap((flag) =>
        commaListOf(settings[flag]),
      ),
      'localhost',
      '127.0.0.1',
      '::1',
    ]),
  ].toSorted()

const withSnapshots = (original: Settings, { config, snapshots }: Written): Settings => {
  const fields =
    snapshots === false || config['etcd-disable-snapshots'] === false
      ? {}
      : { 'etcd-snapshot-retention': snapshots.keep, 'etcd-snapshot-schedule-cron': snapshots.schedule }
  const given = Object.entries(fields).filter(([flag]) => original[flag] !== undefined)
  return { ...(parse(renderK3sConfig(config), { version: '1.1' }) as Settings), ...Object.fromEntries(given) }
}

/** Lists the flags in which k3s would run differently with what Drover wrote: lost, changed or added. */
export const differingSettings = (host: CorpusHost, written: Written): readonly string[] => {
  const original = { ...defaultsOf(host), ...host.settings }
  const next = { ...defaultsOf(host), ...withSnapshots(original, written) }
  const originalEtcdArgs = valuesOf('etcd-arg', original['etcd-arg']).map(argName)
  const comparable = (flag: string, settings: Settings): readonly string[] => {
    if (flag === 'tls-san') return certificateNames(settings)
    return valuesOf(flag, settings[flag]).filter(
      (item) => flag !== 'etcd-arg' || !ETCD_TIMING.test(item) || originalEtcdArgs.includes(argName(item)),
    )
  }
  return Object.keys({ ...original, ...next }).filter(
    (flag) =>
      !REPLACED.test(flag) && comparable(flag, original).join('\n') !== comparable(flag, next).join('\n'),
  )
}
