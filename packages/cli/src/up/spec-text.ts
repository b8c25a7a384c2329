import { SPEC_SCHEMA_COMMENT } from '@drover/protocol'
import { type Document, isMap, isSeq, parseDocument, Scalar, stringify } from 'yaml'
import type { K3sFile } from './k3s-files.ts'
import type { NewFirewall } from './protection-types.ts'

export type NewSpec = {
  readonly cluster: string
  readonly version: string
  readonly servers: readonly string[]
  readonly agents: readonly string[]
  readonly files: readonly K3sFile[]
  readonly nodeNetwork: string | null
  readonly wireguard: boolean
  /** `coordinatorPort` is set if the spec has to expose the coordinator's port. */
  readonly firewall: (NewFirewall & { readonly coordinatorPort: number | null }) | null
  readonly tlsSans: readonly string[]
  readonly traefik?: boolean | undefined
}

/** Two servers would tolerate no more failures than one, and more than three are rarely needed. */
export const defaultServerCount = (hosts: number): number => (hosts < 3 ? 1 : 3)

const FLOW_STYLE_OPTIONS = { flowCollectionPadding: false, lineWidth: 0 } as const
/** Quotes what YAML would read as something else, such as a host called `true` or `007`. */
const toFlowYaml = (value: unknown): string =>
  stringify(value, { ...FLOW_STYLE_OPTIONS, collectionStyle: 'flow' }).trim()
const withComment = (line: string, comment: string): string => `${line} # ${comment}`

const imageLines = (files: readonly K3sFile[]): readonly string[] => {
  const byArch = Map.groupBy(
    files.filter(({ kind }) => kind === 'images'),
    ({ arch }) => arch,
  )
  const lines = [...byArch].flatMap(([arch, images]) => [
    `    ${arch}:`,
    ...images.flatMap(({ name, sha256 }) => [
      `      - name: ${toFlowYaml(name)}`,
      `        sha256: '${sha256}'`,
    ]),
  ])
  return lines.length === 0 ? [] : ['  images:', ...lines]
}

const networkLines = (
  { nodeNetwork, wireguard }: Pick<NewSpec, 'nodeNetwork' | 'wireguard'>,
  isSingle: boolean,
): readonly string[] => [
  'network:',
  withComment('  followAddresses: true', 'a host that gets a new address is moved to it automatically'),
  ...(isSingle
    ? [withComment('  standalone: true', 'the only host starts its pods even without a network')]
    : []),
  ...(nodeNetwork === null
    ? []
    : [withComment(`  node: ${toFlowYaml(nodeNetwork)}`, 'the network on which the hosts reach each other')]),
  ...(wireguard ? [withComment('  flannel: wireguard-native', 'encrypts pod traffic between hosts')] : []),
]

const firewallLines = ({
  admins,
  ssh,
  vpnPorts,
  coordinatorPort,
}: NonNullable<NewSpec['firewall']>): readonly string[] => [
  "# Closes every port that isn't listed here, except those that the nodes need between each other.",
  'firewall:',
  withComment(`  admins: ${toFlowYaml(admins)}`, 'who may reach SSH and the coordinator'),
  `  ssh: ${toFlowYaml(ssh)}`,
  withComment('  window: 180', 'seconds until untested rules roll back; a slow host needs over a minute'),
  '  expose:',
  withComment('    - {ports: [6443], to: admins, on: servers}', 'the Kubernetes API'),
  ...(coordinatorPort === null
    ? []
    : [
        withComment(
          `    - {ports: [${String(coordinatorPort)}], to: anyone}`,
          'the coordinator, for new hosts',
        ),
      ]),
  ...(vpnPorts === undefined
    ? []
    : [withComment(`    - {ports: ${toFlowYaml(vpnPorts)}, proto: udp, to: anyone}`, "the hosts' VPN")]),
  withComment('    # - {ports: [80, 443], to: anyone}', 'ingress'),
]

export const renderSpec = ({
  cluster,
  version,
  servers,
  agents,
  files,
  nodeNetwork,
  wireguard,
  firewall,
  tlsSans,
  traefik,
}: NewSpec): string =>
  [
    SPEC_SCHEMA_COMMENT,
    '# To change the cluster, edit this file and run: drover apply -f FILE',
    `cluster: ${toFlowYaml(cluster)}`,
    'k3s:',
    withComment(`  version: ${toFlowYaml(version)}`, 'a release tag, or a channel such as stable or 1.36'),
    ...(files.some(({ kind }) => kind === 'k3s')
      ? [withComment('  origin: cache', 'hosts get k3s from the coordinator')]
      : []),
    ...imageLines(files),
    '# Servers run the control plane, and workloads too. Three tolerate the failure of one.',
    'servers:',
    `  names: ${toFlowYaml(servers)}`,
    ...(agents.length === 0
      ? []
      : ['# Agents only run workloads.', 'agents:', `  names: ${toFlowYaml(agents)}`]),
    ...(servers.length + agents.length > 1
      ? [withComment('workloadFailover: true', 'DNS, ingress and applications outlive a dead host')]
      : []),
    withComment('volumeBackups:', 'backs up the data in volumes, on the schedule of the snapshots'),
    '  # A database is backed up as of one instant. Its pod pauses for at most a second.',
    '  databases: { mode: pause, schedule: "*/15 * * * *" }',
    withComment('  csi: true', "also volumes such as Longhorn's"),
    withComment('  excludeCaches: true', 'leaves out folders that have a CACHEDIR.TAG'),
    withComment('applicationHealth: true', 'alerts you to a broken workload, volume or certificate'),
    withComment('reserveMemory: true', "pods can't take the memory that their host needs"),
    withComment('shutdownGraceSeconds: 60', 'how long a poweroff or reboot waits for pods to stop'),
    ...networkLines({ nodeNetwork, wireguard }, servers.length + agents.length === 1),
    ...(tlsSans.length === 0
      ? []
      : [
          withComment(`tlsSans: ${toFlowYaml(tlsSans)}`, 'more addresses at which kubectl may reach the API'),
        ]),
    ...(traefik === false
      ? ['options:', withComment('  disable: [traefik]', 'leaves ports 80 and 443 alone')]
      : ["# k3s's own flags go under options:", '# options: { kubelet-arg: [max-pods=150] }']),
    ...(firewall === null ? [] : firewallLines(firewall)),
    '',
  ].join('\n')

const quotedIfNeeded = (name: string): Scalar =>
  Object.assign(new Scalar(name), toFlowYaml(name) === name ? {} : { type: Scalar.QUOTE_DOUBLE })

/** Writes an edited spec with the line endings of its original text. */
export const editedText = (doc: Document, original: string): string => {
  const edited = doc.toString(FLOW_STYLE_OPTIONS)
  return original.includes('\r\n') ? edited.replaceAll(/\r?\n/g, '\r\n') : edited
}

/** Adds hosts to `agents.names`, and keeps the comments. Returns null if `agents` has another form. */
export const withAgents = (text: string, names: readonly string[]): string | null => {
  // The failsafe schema leaves each value as it is written: 007 would become 7.
  const doc = parseDocument(text, { schema: 'failsafe' })
  if (doc.errors.length > 0 || !isMap(doc.contents)) return null
  if (!doc.get('agents')) doc.set('agents', doc.createNode({}))
  const agents = doc.get('agents')
  if (!isMap(agents)) return null
  if (!agents.get('names')) agents.set('names', doc.createNode([], { flow: true }))
  const listed = agents.get('names')
  if (!isSeq(listed)) return null
  listed.items.push(...names.map(quotedIfNeeded))
  return editedText(doc, text)
}
