import { type ExistingK3s, type Finding, type HostId, type PlanInput, type Said, say } from '@drover/protocol'
import { existingOn, isAdopted, toAdopt } from '../servers/adopted.ts'
import { type Member, membersOf, stayersOf } from '../servers/members.ts'
import { findSettingChanges } from './adopted-settings.ts'
import { finding } from './finding.ts'

type Found = { readonly id: HostId; readonly name: string; readonly existing: ExistingK3s }

/** Flags that change k3s's paths, ports or components in ways that Drover can't manage. */
const UNFIT: readonly string[] = [
  'apiserver-port',
  'cluster-reset',
  'data-dir',
  'disable-agent',
  'disable-apiserver',
  'disable-controller-manager',
  'disable-etcd',
  'https-listen-port',
  'rootless',
  'supervisor-port',
  'vpn-auth',
  'vpn-auth-file',
  'write-kubeconfig',
]
/** These unsupported flags are accepted when they are set to their default value. */
const USUAL: Readonly<Record<string, string>> = {
  'apiserver-port': '6443',
  'data-dir': '/var/lib/rancher/k3s',
  'https-listen-port': '6443',
  'supervisor-port': '6443',
  'write-kubeconfig': '/etc/rancher/k3s/k3s.yaml',
}

/** Flags that must be the same on all servers, or k3s refuses to let another server join. */
const CRITICAL: readonly string[] = [
  'cluster-cidr',
  'cluster-dns',
  'cluster-domain',
  'disable',
  'disable-cloud-controller',
  'disable-helm-controller',
  'disable-kube-proxy',
  'disable-network-policy',
  'egress-selector-mode',
  'embedded-registry',
  'flannel-backend',
  'flannel-external-ip',
  'flannel-ipv6-masq',
  'secrets-encryption',
  'secrets-encryption-provider',
  'service-cidr',
  'supervisor-metrics',
]

const differing = (found: readonly Found[]): readonly string[] => {
  const servers = found.filter(({ existing }) => existing.role === 'server')
  const valueOf = ({ existing: { flags } }: Found, flag: string): string =>
    (flags[flag] ?? ['false']).toSorted().join()
  return CRITICAL.filter((flag) => new Set(servers.map((server) => valueOf(server, flag))).size > 1)
}

const unfitIn = ({ flags }: ExistingK3s): readonly string[] =>
  UNFIT.filter((flag) => flags[flag] !== undefined && ![USUAL[flag], 'false'].includes(flags[flag][0]))

const listed = (words: readonly string[]): string => words.join(', ')

/** Returns the reasons why a host's k3s can't be adopted as it is. */
const against = (input: PlanInput, member: Member, existing: ExistingK3s): readonly Said[] => {
  const { name: host, role } = member
  const want = input.spec.k3s.version
  const unfit = unfitIn(existing)
  const said: readonly (Said | null)[] = [
    existing.role === role ? null : say('finding.adopt.role', { host, role: existing.role }),
    existing.node === host ? null : say('finding.adopt.node', { host, node: existing.node }),
    existing.datastore === 'external' ? say('finding.adopt.datastore', { host }) : null,
    existing.version === want ? null : say('finding.adopt.version', { host, have: existing.version, want }),
    unfit.length === 0 ? null : say('finding.adopt.unfit', { host, options: listed(unfit) }),
    ...existing.managers.map((what) => say('finding.adopt.manager', { host, what })),
  ]
  return said.filter((one) => one !== null)
}

const findHost = (input: PlanInput, member: Member): readonly Finding[] => {
  const existing = existingOn(member)
  const { id, name: host } = member
  if (existing === undefined) return [finding('fatal', say('finding.adopt.none', { host }), [id])]
  const { exposed = [] } = existing
  const files = listed(exposed)
  return [
    ...against(input, member, existing).map((said) => finding('fatal', said, [id])),
    ...(existing.role === member.role ? findSettingChanges(input, member, existing) : []),
    ...(exposed.length === 0
      ? []
      : [finding('note', say('finding.adopt.exposed', { host, files, cluster: input.spec.cluster }), [id])]),
  ]
}

/** A server without a running k3s would create a second cluster next to the adopted one. */
const findBareServers = (input: PlanInput): readonly Finding[] =>
  membersOf(input, 'server')
    .filter(({ id, own }) => !isAdopted(input, id) && own.claim === null)
    .map(({ id, name: host }) => finding('fatal', say('finding.adopt.none', { host }), [id]))

/**
 * Reports hosts from different clusters, Nodes missing from the spec, and servers with mismatched critical
 * flags.
 */
const findWhole = (input: PlanInput, found: readonly Found[]): readonly Finding[] => {
  const [first] = found
  if (first === undefined) return []
  const strange = found.filter(({ existing }) => existing.ca !== first.existing.ca)
  const known = new Set(stayersOf(input).map(({ name }) => name))
  const nodes = new Set(found.flatMap(({ existing }) => existing.nodes ?? []))
  const unlike = differing(found)
  const left = [...nodes].filter((node) => !known.has(node)).toSorted()
  return [
    ...strange.map(({ id, name }) =>
      finding('fatal', say('finding.adopt.other-ca', { host: name, other: first.name }), [id]),
    ),
    ...(left.length === 0 ? [] : [finding('fatal', say('finding.adopt.left-out', { nodes: listed(left) }))]),
    ...(unlike.length === 0
      ? []
      : [finding('fatal', say('finding.adopt.unlike', { options: listed(unlike) }))]),
  ]
}

/** Reports what prevents adopting the k3s on these hosts, and which settings are kept outside the spec. */
export const findAdoption = (input: PlanInput): readonly Finding[] => {
  const all = toAdopt(input)
  if (all.length === 0) return []
  const found = all.flatMap((member) => {
    const existing = existingOn(member)
    return existing === undefined ? [] : [{ id: member.id, name: member.name, existing }]
  })
  return [
    ...all.flatMap((member) => findHost(input, member)),
    ...findBareServers(input),
    ...findWhole(input, found),
  ]
}
