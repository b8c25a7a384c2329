import { type ExistingK3s, mergeCidrs, SPEC_SCHEMA_COMMENT } from '@drover/protocol'
import { isUsableSan } from '@drover/protocol/spec'
import { Document, isMap, isScalar, visit } from 'yaml'
import { defaultCidrFlags } from './effective-settings.ts'
import type { AdoptableHost } from './adoptable-host.ts'
import { findSharedSettings } from './shared-settings.ts'
import { snapshotSpecFromFlags } from './snapshot-settings.ts'

/** The inputs for an adopted cluster's spec that don't come from the running k3s. */
export type AdoptedSpecOptions = {
  readonly cluster: string
  /**
   * The hash that the coordinator would install for this version, or null if unknown. If the running binary
   * has a different hash, the spec pins that one.
   */
  readonly sha256: Readonly<Record<'amd64' | 'arm64', string | null>>
  readonly archOf: (name: string) => 'amd64' | 'arm64'
}

const byName = (a: AdoptableHost, b: AdoptableHost): number => (a.name < b.name ? -1 : 1)

/** Sorts the first server to the front. It is the one without a `server` flag. */
const serversIn = (hosts: readonly AdoptableHost[]): readonly AdoptableHost[] => {
  const joined = ({ existing: { flags } }: AdoptableHost): number => Number(flags['server'] !== undefined)
  return hosts
    .filter(({ existing }) => existing.role === 'server')
    .toSorted((a, b) => joined(a) - joined(b) || byName(a, b))
}

const hashesOf = (
  hosts: readonly AdoptableHost[],
  { sha256, archOf }: AdoptedSpecOptions,
): { readonly sha256?: Readonly<Record<string, string>> } => {
  const other = hosts.flatMap(({ name, existing }) => {
    const arch = archOf(name)
    return sha256[arch] === existing.sha256 ? [] : [[arch, existing.sha256] as const]
  })
  return other.length === 0 ? {} : { sha256: Object.fromEntries(other) }
}

const RANGES = { 'cluster-cidr': 'pods', 'service-cidr': 'services' } as const

const networkOf = (hosts: readonly AdoptableHost[], first: ExistingK3s): Record<string, string> => {
  const networks = new Set(
    hosts.map(({ network }) => (network === null ? '' : (mergeCidrs([network])[0] ?? ''))),
  )
  const [node = '', ...others] = networks
  // A spec's default ranges are IPv4.
  const flags = { ...(first.ip.includes(':') ? defaultCidrFlags(first.ip) : {}), ...first.flags }
  const ranges = Object.entries(RANGES).flatMap(([flag, field]) => {
    const range = flags[flag]?.[0]
    return range === undefined ? [] : [[field, range] as const]
  })
  return { ...(node === '' || others.length > 0 ? {} : { node }), ...Object.fromEntries(ranges) }
}

/**
 * Returns the name or address through which hosts reach the API, or null if they only use the servers' own
 * names and addresses.
 */
const endpointOf = (servers: readonly AdoptableHost[], agents: readonly AdoptableHost[]): string | null => {
  const urls = [...agents, ...servers].flatMap(({ existing }) => existing.flags['server'] ?? [])
  const own = new Set(servers.flatMap(({ name, existing }) => [name, existing.node, existing.ip]))
  const names = urls.flatMap((url) => /^https:\/\/\[?([^/\]]+?)\]?(?::\d+)?\/?$/.exec(url)?.[1] ?? [])
  return names.find((name) => !own.has(name)) ?? null
}

const isEven = (count: number): boolean => count > 0 && count % 2 === 0

/** YAML comments that explain each guessed value, keyed by the field's path. */
const COMMENTS: Readonly<Record<string, string>> = {
  'k3s.sha256': " the binary that runs isn't the release's, or there was nothing to compare it with",
  'network.node': ' the network that the Nodes have their addresses in; new hosts get theirs there',
  apiEndpoint: ' the agents find the servers by it; kubeconfigs get it too',
  'snapshots.schedule': " k3s ran this in the host's time zone; Drover uses timeZone, by default UTC",
  'servers.accept': ' found so: an odd number of servers can lose as many, with one host less',
}

const addComments = (doc: Document): void => {
  for (const [path, comment] of Object.entries(COMMENTS)) {
    const keys = path.split('.')
    const parent = keys.length === 1 ? doc.contents : doc.getIn(keys.slice(0, -1), true)
    const pair = isMap(parent)
      ? parent.items.find(({ key }) => isScalar(key) && key.value === keys.at(-1))
      : undefined
    if (pair !== undefined && isScalar(pair.key)) pair.key.commentBefore = comment
  }
}

/** Writes each list of scalars on one line, as people usually do. */
const useFlowLists = (doc: Document): void =>
  visit(doc, {
    Seq: (_key, node) => {
      if (node.items.every((item) => isScalar(item))) node.flow = true
    },
  })

const isEmpty = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.keys(value).length === 0

const withoutEmptyFields = (fields: Readonly<Record<string, unknown>>): Record<string, unknown> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null && !isEmpty(value)))

/**
 * Generates the spec YAML for a running k3s cluster, which must have at least one server. Settings that
 * differ between hosts, or that a spec doesn't allow, stay on the hosts.
 */
export const writeAdoptedSpec = (hosts: readonly AdoptableHost[], options: AdoptedSpecOptions): string => {
  const servers = serversIn(hosts)
  const agents = hosts.filter(({ existing }) => existing.role === 'agent').toSorted(byName)
  const [first] = servers
  if (first === undefined) return ''
  const { version, datastore } = first.existing
  const shared = findSharedSettings({ servers, agents }, version)
  const sans = new Set(servers.flatMap(({ existing }) => existing.flags['tls-san'] ?? []))
  const endpoint = endpointOf(servers, agents)
  const isOwn = (name: string): boolean =>
    name === endpoint || servers.some(({ existing }) => existing.ip === name)
  const doc = new Document(
    withoutEmptyFields({
      cluster: options.cluster,
      k3s: { version, ...hashesOf(hosts, options) },
      datastore: datastore === 'etcd' && servers.length === 1 ? 'etcd' : null,
      snapshots:
        servers.map(({ existing }) => snapshotSpecFromFlags(existing.flags)).find((one) => !isEmpty(one)) ??
        null,
      servers: {
        names: servers.map(({ name }) => name),
        ...shared.servers,
        ...(isEven(servers.length) ? { accept: { even: 'found so when Drover took it over' } } : {}),
      },
      agents: agents.length === 0 ? null : { names: agents.map(({ name }) => name), ...shared.agents },
      network: networkOf(hosts, first.existing),
      apiEndpoint: endpoint,
      tlsSans: [...sans].filter((name) => !isOwn(name) && isUsableSan(name)).toSorted(),
      options: shared.options,
      serverOptions: shared.serverOptions,
      agentOptions: shared.agentOptions,
    }),
  )
  doc.commentBefore = ` What ran on ${hosts
    .map(({ name }) => name)
    .toSorted()
    .join(
      ', ',
    )} when Drover took it over.\n From now on this is the spec of cluster ${options.cluster}: keep it, change it, apply it.`
  addComments(doc)
  useFlowLists(doc)
  return `${SPEC_SCHEMA_COMMENT}\n${doc.toString({ lineWidth: 0, flowCollectionPadding: false })}`
}
