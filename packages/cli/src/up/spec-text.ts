import { type ClusterSpec, isSameJson, SPEC_SCHEMA_COMMENT } from '@drover/protocol'
import { editSpecText, parseSpecOffline, shortenSpec, type SpecFiles } from '@drover/protocol/spec'
import { type Document, isMap, parseDocument, stringify } from 'yaml'
import type { K3sFile } from './k3s-files.ts'
import type { UpOptions } from './options.ts'
import type { StatedSettings } from './stated-settings.ts'

export type NewSpec = {
  readonly cluster: string
  readonly version: string
  readonly servers: readonly string[]
  readonly agents: readonly string[]
  readonly files: readonly K3sFile[]
  readonly nodeNetwork: string | null
  readonly tlsSans: readonly string[]
  readonly options: Pick<UpOptions, 'firewall' | 'wireguard' | 'traefik'>
  /** True if the planner is going to choose a firewall. */
  readonly hasFirewall: boolean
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

const networkLines = ({
  nodeNetwork,
  options,
}: Pick<NewSpec, 'nodeNetwork' | 'options'>): readonly string[] => {
  const lines = [
    ...(nodeNetwork === null
      ? []
      : [
          withComment(
            `  node: ${toFlowYaml(nodeNetwork)}`,
            'the network on which the hosts reach each other',
          ),
        ]),
    ...(options.wireguard ? [] : [withComment('  flannel: vxlan', "pod traffic isn't encrypted")]),
  ]
  return lines.length === 0 ? [] : ['network:', ...lines]
}

const INGRESS_HINT = [
  '# The firewall closes ports 80 and 443. To open them:',
  '# firewall: {expose: [{ports: [80, 443], to: anyone}]}',
]

export const renderSpec = ({
  cluster,
  version,
  servers,
  agents,
  files,
  nodeNetwork,
  tlsSans,
  options,
  hasFirewall,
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
    ...networkLines({ nodeNetwork, options }),
    ...(tlsSans.length === 0
      ? []
      : [
          withComment(`tlsSans: ${toFlowYaml(tlsSans)}`, 'more addresses at which kubectl may reach the API'),
        ]),
    ...(options.traefik === false
      ? ['options:', withComment('  disable: [traefik]', 'leaves ports 80 and 443 alone')]
      : ["# k3s's own flags go under options:", '# options: { kubelet-arg: [max-pods=150] }']),
    ...(options.firewall ? [] : ['firewall: false']),
    ...(hasFirewall ? INGRESS_HINT : []),
    '',
  ].join('\n')

/** Writes an edited spec with the line endings of its original text. */
export const editedText = (doc: Document, original: string): string => {
  const edited = doc.toString(FLOW_STYLE_OPTIONS)
  return original.includes('\r\n') ? edited.replaceAll(/\r?\n/g, '\r\n') : edited
}

/** Writes `--no-firewall` and `--no-wireguard` into a spec that leaves those settings to the planner. */
export const withOptOuts = (text: string, stated: StatedSettings, options: NewSpec['options']): string => {
  const hasNoFirewall = !options.firewall && stated.hasFirewall === undefined
  const hasNoWireguard = !options.wireguard && stated.backend === undefined
  if (!hasNoFirewall && !hasNoWireguard) return text
  const doc = parseDocument(text, { schema: 'failsafe' })
  if (hasNoFirewall) doc.set('firewall', 'false')
  if (hasNoWireguard && !isMap(doc.get('network'))) doc.set('network', doc.createNode({}))
  if (hasNoWireguard) doc.setIn(['network', 'flannel'], 'vxlan')
  return editedText(doc, text)
}

/** Writes a change into a spec's text, and keeps all else as it is. Returns null if that fails. */
export const withSpecChange = (
  { text, files }: { readonly text: string; readonly files: SpecFiles },
  change: (spec: ClusterSpec) => ClusterSpec,
): string | null => {
  const before = parseSpecOffline(text, files)
  if (before === null) return null
  const after = change(before)
  if (isSameJson(before, after)) return text
  const edited = editSpecText(text, before, after)
  const result = parseSpecOffline(edited, files)
  return result !== null && isSameJson(shortenSpec(result), shortenSpec(after)) ? edited : null
}
