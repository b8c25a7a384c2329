import { Document } from 'yaml'
import {
  commaListOf,
  type Configuration,
  CORPUS_K3S_VERSION,
  type CorpusHost,
  hostsOf,
  listOf,
  namedFilesOf,
  type Settings,
} from './corpus.ts'

type Value = Settings[string]
/** A field of the spec, by its path, with its value. */
type Field = readonly [path: readonly string[], value: unknown]

const groupOf = ({ role }: CorpusHost): string => `${role}s`

const taintOf = (text: string): object => {
  const [, key, value = '', effect] = /^([^=:]+)(?:=([^:]*))?:(.+)$/.exec(text) ?? []
  return { key, ...(value === '' ? {} : { value }), effect }
}

const labelOf = (text: string): readonly [string, string] => {
  const [key = '', value = ''] = text.split('=')
  return [key, value]
}

const hostOption =
  (flag: string) =>
  (value: Value, { name }: CorpusHost): readonly Field[] => [[['nodes', name, 'options', flag], value]]

/** Beside options that only k3s's own snapshots have, their schedule and retention are options too. */
const snapshotField =
  (flag: string, field: string) =>
  (value: Value, { settings }: CorpusHost): readonly Field[] =>
    Object.keys(settings).some((name) => /^etcd-(?:s3|snapshot-(?!retention|schedule))/.test(name))
      ? [[['serverOptions', flag], value]]
      : [[['snapshots', field], value]]

/** The settings for which the reference names a field of their own. */
const FIELDS: Readonly<Record<string, (value: Value, host: CorpusHost) => readonly Field[]>> = {
  'advertise-address': (value, host) =>
    value === commaListOf(host.settings['node-external-ip'] ?? [...host.nodeIps])[0]
      ? []
      : hostOption('advertise-address')(value, host),
  'agent-token': () => [],
  'agent-token-file': () => [],
  'cluster-cidr': (value) => [[['network', 'pods'], listOf(value).join()]],
  'cluster-init': () => [[['datastore'], 'etcd']],
  disable: (value) => [[['serverOptions', 'disable'], commaListOf(value)]],
  'etcd-snapshot-retention': snapshotField('etcd-snapshot-retention', 'keep'),
  'etcd-snapshot-schedule-cron': snapshotField('etcd-snapshot-schedule-cron', 'schedule'),
  'flannel-backend': (value) => [[['network', 'flannel'], value]],
  'flannel-iface': () => [],
  'node-external-ip': hostOption('node-external-ip'),
  'node-ip': (value, { name }) => [[['nodes', name, 'address'], listOf(value).join()]],
  'node-label': (value, host) => [
    [[groupOf(host), 'labels'], Object.fromEntries(commaListOf(value).map(labelOf))],
  ],
  'node-name': (value, { name }) => (value === name ? [] : [[['nodes', name, 'nodeName'], value]]),
  'node-taint': (value, host) => [[[groupOf(host), 'taints'], commaListOf(value).map(taintOf)]],
  server: (value, { name }) =>
    /\/\/(?:10\.0\.0|100\.64\.0|172\.20\.0|192\.168\.60)\.11:|fd0a::11/.test(String(value))
      ? []
      : [[['nodes', name, 'joinUrl'], value]],
  'service-cidr': (value) => [[['network', 'services'], listOf(value).join()]],
  'tls-san': (value) => [[['tlsSans'], commaListOf(value)]],
  token: () => [],
  'token-file': () => [],
}

const interfaceFieldsOf = ({ name, role, settings, addresses, nodeIps }: CorpusHost): readonly Field[] => {
  const own = addresses.find(({ ip }) => ip === nodeIps[0])?.iface
  const flannel = settings['flannel-iface'] ?? 'eth0'
  return [
    ...(role === 'server' && own !== 'eth0' ? [[['network', 'node'], own] as const] : []),
    ...(flannel === own ? [] : [[['nodes', name, 'interface'], flannel] as const]),
    ...(role === 'agent' && settings['node-ip'] === undefined && own === 'eth0' && addresses.length > 1
      ? [[['nodes', name, 'address'], nodeIps.join()] as const]
      : []),
  ]
}

const fieldsOf = (host: CorpusHost): readonly Field[] => [
  [[groupOf(host), 'names'], [host.name]],
  ...interfaceFieldsOf(host),
  ...Object.entries(host.settings).flatMap(([flag, value]): readonly Field[] => {
    if (value === false && flag !== 'tls-san-security') return []
    return FIELDS[flag]?.(value, host) ?? [[[`${host.role}Options`, flag], value]]
  }),
]

/** The spec that a careful person writes for a configuration after reading docs/reference/spec.md. */
export const handwrittenSpecOf = (configuration: Configuration): string => {
  const hosts = hostsOf(configuration)
  const doc = new Document({ cluster: 'home', k3s: { version: CORPUS_K3S_VERSION } })
  const ipv6: readonly Field[] = [
    [['network', 'pods'], 'fd00:42::/56'],
    [['network', 'services'], 'fd00:43::/112'],
  ]
  for (const [path, value] of [...(configuration.v6 === true ? ipv6 : []), ...hosts.flatMap(fieldsOf)])
    doc.setIn(path, value)
  const files = new Map(hosts.flatMap(namedFilesOf).map((file) => [file.path, file]))
  if (files.size > 0) doc.set('files', [...files.values()])
  return doc.toString()
}
