import { commonValueOf, type HostSettings, type SpecField } from './adoptable-host.ts'
import { isUnsetSwitch, type K3sFlagValues, LOOPBACK_NAMES, UNCOMPARED_FLAGS } from './effective-settings.ts'
import { labelAndTaintFieldsOf, optionFieldsOf } from './option-fields.ts'

/** Flags of the servers that have a field under `network`. */
const NETWORK_FIELDS = { 'cluster-cidr': 'pods', 'service-cidr': 'services', 'flannel-backend': 'flannel' }
/** Flags that have a field under `nodes.NAME`. */
const NODE_FIELDS = { 'node-ip': 'address', 'flannel-iface': 'interface', 'node-name': 'nodeName' }
const FLAGS_WITH_FIELDS: readonly string[] = [
  ...Object.keys({ ...NETWORK_FIELDS, ...NODE_FIELDS }),
  'node-label',
  'node-taint',
  'server',
  'tls-san',
]

const QUOTA = 'quota-backend-bytes='
const GB = 2 ** 30

/** The etcd quota of all servers in GB, if `etcd.quotaGb` can hold it. */
const quotaGbOf = (servers: readonly HostSettings[]): number | undefined => {
  const quota = commonValueOf(
    servers.map(({ flags }) => flags['etcd-arg']?.findLast((arg) => arg.startsWith(QUOTA))),
  )
  const gb = Number(quota?.slice(QUOTA.length)) / GB
  return Number.isInteger(gb) && gb >= 2 && gb <= 8 ? gb : undefined
}

const optionsIn = (flags: K3sFlagValues, hasQuotaField: boolean): K3sFlagValues =>
  Object.fromEntries(
    Object.entries(flags).flatMap(([flag, all]) => {
      const values = flag === 'etcd-arg' && hasQuotaField ? all.filter((arg) => !arg.startsWith(QUOTA)) : all
      const isElsewhere = FLAGS_WITH_FIELDS.includes(flag) || UNCOMPARED_FLAGS.test(flag)
      return isElsewhere || values.includes('********') || isUnsetSwitch(flag, values) ? [] : [[flag, values]]
    }),
  )

/** One certificate serves all servers, so the spec lists the names of all. k3s adds loopback by itself. */
const sanFieldsOf = (servers: readonly HostSettings[]): readonly SpecField[] => {
  const names = new Set(servers.flatMap(({ flags }) => flags['tls-san'] ?? []))
  const needed = [...names].filter((name) => !LOOPBACK_NAMES.includes(name))
  return needed.length === 0 ? [] : [[['tlsSans'], needed.toSorted()]]
}

/**
 * If all agents join through the same load balancer, its URL becomes `network.joinUrl`. Otherwise each agent
 * keeps its own join URL under `nodes`.
 */
const joinFieldsOf = (hosts: readonly HostSettings[]): readonly SpecField[] => {
  const agents = hosts.filter(({ role }) => role === 'agent')
  const url = commonValueOf(agents.map(({ flags }) => flags['server']?.join()))
  const target = hostOfUrl(url ?? '')
  const isServer = ({ name, ips, flags }: HostSettings): boolean =>
    [name, ...ips, ...(flags['node-external-ip'] ?? []), ...(flags['node-name'] ?? [])].includes(target)
  if (url !== undefined && !hosts.some(isServer)) return [[['network', 'joinUrl'], url]]
  return agents.flatMap(({ name, flags }) =>
    flags['server'] === undefined ? [] : [[['nodes', name, 'joinUrl'], flags['server'].join()] as const],
  )
}

/** The name or address in a URL of the Kubernetes API, or an empty string. */
export const hostOfUrl = (url: string): string =>
  /^https:\/\/(?:\[([^\]]+)\]|([^/:]+))(?::\d+)?\/?$/.exec(url)?.slice(1).join('') ?? ''

const flagsToSpecFields = (
  flags: K3sFlagValues,
  names: Readonly<Record<string, string>>,
  path: readonly string[],
): readonly SpecField[] =>
  Object.entries(names).flatMap(([flag, field]) =>
    flags[flag] === undefined ? [] : [[[...path, field], flags[flag].join()] as const],
  )

/** Translates k3s settings into the fields of a spec. The first host of role `server` speaks for the cluster. */
export const settingFieldsOf = (
  hosts: readonly HostSettings[],
  { version, isEtcd }: { readonly version: string; readonly isEtcd: boolean },
): readonly SpecField[] => {
  const servers = hosts.filter(({ role }) => role === 'server')
  const quotaGb = isEtcd ? quotaGbOf(servers) : undefined
  return [
    ...labelAndTaintFieldsOf(hosts),
    ...(quotaGb === undefined ? [] : [[['etcd', 'quotaGb'], quotaGb] as const]),
    ...flagsToSpecFields(servers[0]?.flags ?? {}, NETWORK_FIELDS, ['network']),
    ...hosts.flatMap(({ name, flags }) => flagsToSpecFields(flags, NODE_FIELDS, ['nodes', name])),
    ...joinFieldsOf(hosts),
    ...sanFieldsOf(servers),
    ...optionFieldsOf(
      hosts.map((host) => ({ ...host, flags: optionsIn(host.flags, quotaGb !== undefined) })),
      version,
    ),
  ]
}
