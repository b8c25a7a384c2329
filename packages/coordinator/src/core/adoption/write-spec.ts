import { type ClusterSpec, datastoreOf, type FieldError, SPEC_SCHEMA_COMMENT } from '@drover/protocol'
import { hasPublicAddress } from '@drover/protocol/net'
import { Document, isMap, isScalar, visit } from 'yaml'
import type { AdoptableHost, HostSettings, SpecField } from './adoptable-host.ts'
import { nodeAddressesOf } from './effective-settings.ts'
import { fileFieldsOf } from './file-fields.ts'
import { nodeNetworkOf, settingsToState } from './host-network.ts'
import { hostOfUrl, settingFieldsOf } from './setting-fields.ts'
import { needsK3sSnapshots, snapshotSpecFromFlags } from './snapshot-settings.ts'
import { removeRefusedSettings, renderSpecDocument } from './valid-spec.ts'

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

/**
 * Returns the name or address through which hosts reach the API, unless they only use the servers' own names
 * and addresses. An endpoint has no port, so join URLs with a port other than 6443 are ignored.
 */
const endpointOf = (
  hosts: readonly AdoptableHost[],
  servers: readonly AdoptableHost[],
): string | undefined => {
  const own = new Set(
    servers.flatMap(({ name, existing }) =>
      [name, existing.node].concat(nodeAddressesOf(existing), existing.flags['node-external-ip'] ?? []),
    ),
  )
  return hosts
    .flatMap(({ existing }) => existing.flags['server'] ?? [])
    .filter((url) => /:6443\/?$/.test(url))
    .map(hostOfUrl)
    .find((name) => name !== '' && !own.has(name))
}

/** YAML comments that explain each guessed value, keyed by the field's path. */
const COMMENTS: Readonly<Record<string, string>> = {
  'k3s.sha256': " the binary that runs isn't the release's, or there was nothing to compare it with",
  'network.node': ' the network that the Nodes have their addresses in; new hosts get theirs there',
  apiEndpoint: ' the agents find the servers by it; kubeconfigs get it too',
  'snapshots.schedule': " k3s ran this in the host's time zone; Drover uses timeZone, by default UTC",
  reserveMemory:
    ' an adoption restarts no pod or k3s, and closes no port. Delete the lines with false to get these protections',
  'servers.accept': ' an odd number of servers tolerates as many failures, with one host less',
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

const SECTION_ORDER = `cluster k3s datastore etcd snapshots servers agents network apiEndpoint tlsSans options
  serverOptions agentOptions nodes registries files reserveMemory shutdownGraceSeconds workloadFailover firewall`.split(
  /\s+/,
)

/** Builds a YAML document from fields, without those that have no value. */
const specDocumentOf = (fields: readonly SpecField[]): Document => {
  const doc = new Document({})
  const place = ([[section = '']]: SpecField): number => SECTION_ORDER.indexOf(section)
  for (const [path, value] of fields.toSorted((a, b) => place(a) - place(b))) {
    const keyed = path.map((key) => doc.createNode(key))
    if (value !== undefined) doc.setIn(keyed, doc.createNode(value, { aliasDuplicateObjects: false }))
  }
  useFlowLists(doc)
  return doc
}

const namesOf = (hosts: readonly AdoptableHost[]): readonly string[] | undefined =>
  hosts.length === 0 ? undefined : hosts.map(({ name }) => name)

const snapshotsOf = (servers: readonly AdoptableHost[]): object | undefined =>
  servers
    .map(({ existing }) => snapshotSpecFromFlags(existing.flags))
    .find((fields) => Object.keys(fields).length > 0)

const memberFieldsOf = (
  servers: readonly AdoptableHost[],
  agents: readonly AdoptableHost[],
): readonly SpecField[] => [
  [['datastore'], servers.length === 1 && servers[0]?.existing.datastore === 'etcd' ? 'etcd' : undefined],
  [['servers', 'names'], namesOf(servers)],
  [
    ['servers', 'accept', 'even'],
    servers.length % 2 === 0 ? 'the cluster had them when it was adopted' : undefined,
  ],
  [['agents', 'names'], namesOf(agents)],
]

/** Turns off the defaults that would change the running cluster, so that applying the spec again does nothing. */
const optOutsOf = (hosts: readonly AdoptableHost[]): readonly SpecField[] => [
  [['reserveMemory'], false],
  [['shutdownGraceSeconds'], false],
  [hosts.length > 1 ? ['workloadFailover'] : ['network', 'standalone'], false],
  [['firewall'], hosts.some(({ addresses }) => hasPublicAddress(addresses)) ? false : undefined],
]

/** A generated spec, and the errors that keep Drover from accepting it. */
type AdoptedSpec = { readonly text: string; readonly faults: readonly FieldError[] }

/**
 * Generates the spec of a running k3s cluster, which must have at least one server. It has every setting that
 * a spec can hold, and the text of the files that k3s reads.
 */
export const writeAdoptedSpec = (
  hosts: readonly AdoptableHost[],
  options: AdoptedSpecOptions,
): AdoptedSpec => {
  const servers = serversIn(hosts)
  const agents = hosts.filter(({ existing }) => existing.role === 'agent').toSorted(byName)
  const [first] = servers
  if (first === undefined) return { text: '', faults: [] }
  const { version, datastore } = first.existing
  const all = [...servers, ...agents]
  const network = nodeNetworkOf(hosts, first)
  const endpoint = endpointOf([...agents, ...servers], servers)
  // A Drover agent that is too old to report files also can't pass on k3s's snapshot options.
  const hasK3sSnapshots =
    servers.every(({ existing }) => existing.files !== undefined) &&
    servers.some(({ existing }) => needsK3sSnapshots(existing.flags))
  const settings = all.map((host) => settingsToState(host, { servers, network, endpoint, hasK3sSnapshots }))
  const doc = specDocumentOf([
    [['cluster'], options.cluster],
    [['k3s'], { version, ...hashesOf(hosts, options) }],
    ...memberFieldsOf(servers, agents),
    [['snapshots'], hasK3sSnapshots ? undefined : snapshotsOf(servers)],
    [['network', 'node'], network],
    [['apiEndpoint'], endpoint],
    ...settingFieldsOf(settings, { version, isEtcd: datastore === 'etcd' }),
    ...fileFieldsOf(all),
    ...optOutsOf(all),
  ])
  const faults = removeRefusedSettings(doc)
  const names = hosts.map(({ name }) => name).toSorted()
  doc.commentBefore = ` What ran on ${names.join(', ')} when Drover took it over.\n From now on this is the spec of cluster ${options.cluster}: keep it, change it, apply it.`
  addComments(doc)
  return { text: `${SPEC_SCHEMA_COMMENT}\n${renderSpecDocument(doc)}`, faults }
}

/** The fields that add these settings to a spec, as YAML on one line. Null if a spec holds none of them. */
export const specLinesFor = (hosts: readonly HostSettings[], spec: ClusterSpec): string | null => {
  const fields = settingFieldsOf(hosts, { version: spec.k3s.version, isEtcd: datastoreOf(spec) === 'etcd' })
  return fields.length === 0
    ? null
    : specDocumentOf(fields)
        .toString({ collectionStyle: 'flow', lineWidth: 0, flowCollectionPadding: false })
        .trim()
}
