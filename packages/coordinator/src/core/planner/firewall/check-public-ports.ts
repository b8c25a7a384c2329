import {
  type ClusterSpec,
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  includesPort,
  type ResolvedConfig,
  type Role,
} from '@drover/protocol'
import { isPublicAddress } from '@drover/protocol/summary'
import { finding } from '../finding.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { clusterPorts } from './cluster-ports.ts'
import { filteredInterfaces } from './filtered-interfaces.ts'
import { portOpeningsOf } from './openings.ts'
import { formatHostNames, idsOf } from '../cluster-state/name-of.ts'

/** The ports that give control of nodes or pods to whoever reaches them. WireGuard ignores strangers. */
const SENSITIVE_PORTS = [
  { proto: 'udp', port: 8472, name: 'VXLAN' },
  { proto: 'tcp', port: 10_250, name: 'the kubelet' },
  { proto: 'tcp', port: 2379, name: 'etcd' },
  { proto: 'tcp', port: 2380, name: "etcd's peer port" },
] as const
type SensitivePort = (typeof SENSITIVE_PORTS)[number]

const covers = (openings: ReturnType<typeof clusterPorts>, { proto, port }: SensitivePort): boolean =>
  openings.some((opening) => opening.proto === proto && includesPort(opening.ports, port))

const openPortsOf = (spec: ClusterSpec, role: Role): readonly SensitivePort[] => {
  const used = SENSITIVE_PORTS.filter((port) => covers(clusterPorts(spec, role), port))
  if (spec.firewall === undefined) return used
  if (!spec.firewall.admins.some((cidr) => cidr.endsWith('/0'))) return []
  const forAdmins = portOpeningsOf(spec, role).filter(({ from }) => from === 'admins')
  return used.filter((port) => covers(forAdmins, port))
}

const hasPublicAddress = ({ measured }: HostView): boolean => {
  const addresses = measured?.value.addresses ?? []
  const external = filteredInterfaces({ addresses }, '')
  return addresses.some(({ iface, ip }) => external.includes(iface) && isPublicAddress(ip))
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
    const isFiltered = spec.firewall === undefined && host.own.firewall.inCharge !== null
    return !isFiltered && hasPublicAddress(host) ? [{ id, name: host.name, ports: open[role] }] : []
  })
  if (exposed.length === 0) return []
  const ports = SENSITIVE_PORTS.filter((port) => exposed.some((host) => host.ports.includes(port)))
    .map(({ name, port, proto }) => `${name} (${String(port)}/${proto})`)
    .join(', ')
  const code = spec.firewall === undefined ? 'finding.public-ports' : 'finding.public-ports.admins'
  const message = createMessage(code, { ports, hosts: formatHostNames(exposed) })
  return [finding('asks', message, idsOf(exposed))]
}
