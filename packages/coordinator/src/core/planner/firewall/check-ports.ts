import {
  type ClusterSpec,
  createMessage,
  type Finding,
  firewallOf,
  type FirewallSource,
  formatMessage,
  type HostId,
  includesPort,
  type Message,
  type ResolvedConfig,
  type Role,
  subtractPorts,
} from '@drover/protocol'
import { hasPublicAddress } from '@drover/protocol/net'
import { finding } from '../finding.ts'
import { clusterPorts, portOpeningsOf } from './ports.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { formatHostNames, idsOf } from '../cluster-state/names.ts'

type PortChange = { readonly ports: string; readonly to: FirewallSource; readonly why: string }

/**
 * Returns the ports that `spec` opens for a role but `other` doesn't. A port that `other` opens to a wider
 * source counts as open.
 */
const onlyIn = (spec: ClusterSpec, other: ClusterSpec, role: Role): readonly PortChange[] =>
  portOpeningsOf(spec, role).flatMap(({ from, proto, ports, why }) => {
    const wider: readonly FirewallSource[] = [
      'anyone',
      from,
      ...(from === 'servers' ? (['nodes'] as const) : []),
    ]
    const there = portOpeningsOf(other, role).filter((one) => one.proto === proto && wider.includes(one.from))
    const left = subtractPorts(
      ports,
      there.flatMap((one) => one.ports),
    )
    return left.length === 0
      ? []
      : [{ ports: `${left.join(', ')}/${proto}`, to: from, why: formatMessage(why) }]
  })

/** A change that applies to both servers and agents is reported once. */
const changesOn = (
  roles: readonly Role[],
  spec: ClusterSpec,
  other: ClusterSpec,
): readonly (PortChange & { on: string })[] => {
  const all = new Map<string, PortChange & { on: string }>()
  for (const role of roles)
    for (const change of onlyIn(spec, other, role)) {
      const key = JSON.stringify(change)
      const isOnBoth = all.has(key) && all.get(key)?.on !== `${role}s`
      all.set(key, { ...change, on: isOnBoth ? 'all hosts' : `${role}s` })
    }
  return [...all.values()]
}

/** Names the ports that the approved spec opens and the new one doesn't. */
export const findClosedPorts = (
  approved: ClusterSpec,
  { spec, resolved }: { readonly spec: ClusterSpec; readonly resolved: Pick<ResolvedConfig, 'roles'> },
): readonly Message[] =>
  changesOn([...new Set(Object.values(resolved.roles))], approved, spec).map((change) =>
    createMessage('port.closes', change),
  )

/** Describes how the spec's firewall differs from the approved one, in the spec's own terms. */
export const checkFirewallPortChanges = (
  { spec, approved }: Pick<ResolveInput, 'spec' | 'approved'>,
  resolved: Pick<ResolvedConfig, 'roles'>,
): readonly Finding[] => {
  if (approved === undefined || firewallOf(spec) === undefined || firewallOf(approved) === undefined)
    return []
  const roles = [...new Set(Object.values(resolved.roles))]
  const [now = '', before = ''] = [spec, approved].map((one) =>
    firewallOf(one)?.admins?.toSorted().join(', '),
  )
  return [
    ...findClosedPorts(approved, { spec, resolved }),
    ...changesOn(roles, spec, approved).map((change) => createMessage('port.opens', change)),
    ...(now === before ? [] : [createMessage('port.admins', { now, before })]),
  ].map((message) => finding('note', message))
}

/** The ports that give control of nodes or pods to whoever reaches them. WireGuard ignores strangers. */
const SENSITIVE_PORTS = [
  { proto: 'udp', port: 8472, name: 'VXLAN' },
  { proto: 'tcp', port: 10_250, name: 'the kubelet' },
  { proto: 'tcp', port: 2379, name: 'etcd' },
  { proto: 'tcp', port: 2380, name: "etcd's peer port" },
] as const
type SensitivePort = (typeof SENSITIVE_PORTS)[number]

const opensPort = (openings: ReturnType<typeof clusterPorts>, { proto, port }: SensitivePort): boolean =>
  openings.some((opening) => opening.proto === proto && includesPort(opening.ports, port))

const openPortsOf = (spec: ClusterSpec, role: Role): readonly SensitivePort[] => {
  const used = SENSITIVE_PORTS.filter((port) => opensPort(clusterPorts(spec, role), port))
  if (firewallOf(spec) === undefined) return used
  if (firewallOf(spec)?.admins?.some((cidr) => cidr.endsWith('/0')) !== true) return []
  const forAdmins = portOpeningsOf(spec, role).filter(({ from }) => from === 'admins')
  return used.filter((port) => opensPort(forAdmins, port))
}

/**
 * Warns of cluster ports that the spec leaves open on public addresses. Without a firewall in the spec, a
 * host with one of its own is left out, because Drover can't tell what that one allows.
 */
export const checkPublicPorts = (
  { spec, view }: ResolveInput,
  { roles, leaving = [] }: ResolvedConfig,
): readonly Finding[] => {
  const open = { server: openPortsOf(spec, 'server'), agent: openPortsOf(spec, 'agent') }
  const exposed = Object.entries(roles).flatMap(([key, role]) => {
    const id = key as HostId
    const host = view.hosts[id]
    if (host === undefined || open[role].length === 0 || leaving.includes(id)) return []
    const isFiltered = firewallOf(spec) === undefined && host.own.firewall.inCharge !== null
    return !isFiltered && hasPublicAddress(host.measured?.value.addresses)
      ? [{ id, name: host.name, ports: open[role] }]
      : []
  })
  if (exposed.length === 0) return []
  const ports = SENSITIVE_PORTS.filter((port) => exposed.some((host) => host.ports.includes(port)))
    .map(({ name, port, proto }) => `${name} (${String(port)}/${proto})`)
    .join(', ')
  const code = firewallOf(spec) === undefined ? 'finding.public-ports' : 'finding.public-ports.admins'
  const message = createMessage(code, { ports, hosts: formatHostNames(exposed) })
  return [finding('asks', message, idsOf(exposed))]
}
