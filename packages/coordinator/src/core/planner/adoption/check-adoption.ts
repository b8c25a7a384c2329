import {
  type ExistingK3s,
  type Finding,
  type HostId,
  type PlannerInput,
  type Message,
  createMessage,
} from '@drover/protocol'
import { existingK3sOn, isAdopted, membersToAdopt } from '../cluster-state/adoption-state.ts'
import { type Member, membersOf, remainingMembersOf } from '../cluster-state/members.ts'
import { checkAdoptionChanges } from './check-setting-changes.ts'
import { finding } from '../finding.ts'

type RunningHost = { readonly id: HostId; readonly name: string; readonly existing: ExistingK3s }

/** Flags that change k3s's paths, ports or components in ways that Drover can't manage. */
const UNSUPPORTED_FLAGS: readonly string[] = [
  'apiserver-port',
  'cluster-reset',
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
const ALLOWED_DEFAULTS: Readonly<Record<string, string>> = {
  'apiserver-port': '6443',
  'https-listen-port': '6443',
  'supervisor-port': '6443',
  'write-kubeconfig': '/etc/rancher/k3s/k3s.yaml',
}

/** Flags that must be the same on all servers, or k3s refuses to let another server join. */
const CRITICAL_FLAGS: readonly string[] = [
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

const differingCriticalFlags = (found: readonly RunningHost[]): readonly string[] => {
  const servers = found.filter(({ existing }) => existing.role === 'server')
  const valueOf = ({ existing: { flags } }: RunningHost, flag: string): string =>
    (flags[flag] ?? ['false']).toSorted().join()
  return CRITICAL_FLAGS.filter((flag) => new Set(servers.map((server) => valueOf(server, flag))).size > 1)
}

const unsupportedFlagsIn = ({ flags }: ExistingK3s): readonly string[] =>
  UNSUPPORTED_FLAGS.filter(
    (flag) => flags[flag] !== undefined && ![ALLOWED_DEFAULTS[flag], 'false'].includes(flags[flag][0]),
  )

const listed = (items: readonly string[]): string => items.join(', ')

/** Returns the reasons why a host's k3s can't be adopted as it is. */
const adoptionBlockers = (input: PlannerInput, member: Member, existing: ExistingK3s): readonly Message[] => {
  const { name: host, role } = member
  const want = input.spec.k3s.version
  const unsupported = unsupportedFlagsIn(existing)
  const message: readonly (Message | null)[] = [
    existing.role === role ? null : createMessage('finding.adopt.role', { host, role: existing.role }),
    existing.node === host ? null : createMessage('finding.adopt.node', { host, node: existing.node }),
    existing.datastore === 'external' ? createMessage('finding.adopt.datastore', { host }) : null,
    existing.version === want
      ? null
      : createMessage('finding.adopt.version', { host, have: existing.version, want }),
    unsupported.length === 0
      ? null
      : createMessage('finding.adopt.unfit', { host, options: listed(unsupported) }),
    ...existing.managers.map((what) => createMessage('finding.adopt.manager', { host, what })),
  ]
  return message.filter((one) => one !== null)
}

const checkAdoptedHost = (input: PlannerInput, member: Member): readonly Finding[] => {
  const existing = existingK3sOn(member)
  const { id, name: host } = member
  if (existing === undefined) return [finding('fatal', createMessage('finding.adopt.none', { host }), [id])]
  const { exposed = [] } = existing
  const files = listed(exposed)
  return [
    ...adoptionBlockers(input, member, existing).map((message) => finding('fatal', message, [id])),
    ...(existing.role === member.role ? checkAdoptionChanges(input, member, existing) : []),
    ...(exposed.length === 0
      ? []
      : [
          finding(
            'note',
            createMessage('finding.adopt.exposed', { host, files, cluster: input.spec.cluster }),
            [id],
          ),
        ]),
  ]
}

/**
 * Reports each server in the spec that has no running k3s to adopt, because it would create a second cluster
 * next to the adopted one.
 */
const checkBareServers = (input: PlannerInput): readonly Finding[] =>
  membersOf(input, 'server')
    .filter(({ id, own }) => !isAdopted(input, id) && own.claim === null)
    .map(({ id, name: host }) => finding('fatal', createMessage('finding.adopt.none', { host }), [id]))

/**
 * Reports hosts from different clusters, Nodes missing from the spec, and servers with mismatched critical
 * flags.
 */
const checkClusterConsistency = (input: PlannerInput, found: readonly RunningHost[]): readonly Finding[] => {
  const [first] = found
  if (first === undefined) return []
  const otherCluster = found.filter(({ existing }) => existing.ca !== first.existing.ca)
  const known = new Set(remainingMembersOf(input).map(({ name }) => name))
  const nodes = new Set(found.flatMap(({ existing }) => existing.nodes ?? []))
  const mismatched = differingCriticalFlags(found)
  const left = [...nodes].filter((node) => !known.has(node)).toSorted()
  return [
    ...otherCluster.map(({ id, name }) =>
      finding('fatal', createMessage('finding.adopt.other-ca', { host: name, other: first.name }), [id]),
    ),
    ...(left.length === 0
      ? []
      : [finding('fatal', createMessage('finding.adopt.left-out', { nodes: listed(left) }))]),
    ...(mismatched.length === 0
      ? []
      : [finding('fatal', createMessage('finding.adopt.unlike', { options: listed(mismatched) }))]),
  ]
}

/** Reports what prevents adopting the k3s on these hosts, and which settings are kept outside the spec. */
export const checkAdoption = (input: PlannerInput): readonly Finding[] => {
  const all = membersToAdopt(input)
  if (all.length === 0) return []
  const found = all.flatMap((member) => {
    const existing = existingK3sOn(member)
    return existing === undefined ? [] : [{ id: member.id, name: member.name, existing }]
  })
  return [
    ...all.flatMap((member) => checkAdoptedHost(input, member)),
    ...checkBareServers(input),
    ...checkClusterConsistency(input, found),
  ]
}
