import {
  cidrStringsOverlap,
  type ClusterSpec,
  createMessage,
  type Finding,
  firewallOf,
  formatMessage,
  type HostId,
  isInAny,
  LAN_NETWORKS,
  mergeCidrs,
  type Plan,
  type ResolvedConfig,
} from '@drover/protocol'
import { coversNetworks } from '@drover/protocol/net'
import { familyOf } from '@drover/protocol/spec'
import { formatHostNames, idsOf } from '../cluster-state/names.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { finding } from '../finding.ts'
import { findAddressMoves, hasSubnet, subnetOf } from '../addresses/address-moves.ts'
import { findClosedPorts } from './check-ports.ts'

type Config = { readonly spec: ClusterSpec; readonly resolved: ResolvedConfig }

/** Leaves out the members' own addresses, which move with their hosts. */
const adminsOutside = ({ spec, resolved }: Config): readonly string[] => {
  const own = new Set(
    Object.values(resolved.node)
      .flatMap(({ ip, secondIp }) => [ip, secondIp ?? ip])
      .flatMap((ip) => mergeCidrs([ip])),
  )
  return (firewallOf(spec)?.admins ?? []).filter((cidr) => !own.has(cidr))
}

const reaches = (admins: readonly string[], subnet: string): boolean =>
  admins.some((cidr) => cidrStringsOverlap(cidr, subnet))

/** True if a host's rules admit the admins of whichever private network it moves to. */
const followsAdmins = ({ firewall }: ResolvedConfig, id: HostId): boolean =>
  firewall?.hosts[id]?.plannedNetworks !== undefined

/** Warns if the admins were in the hosts' own network, and none of them would be in it after this plan. */
export const checkAdminsInHostNetwork = (
  input: ResolveInput,
  resolved: ResolvedConfig,
): readonly Finding[] => {
  const { spec, approved, previous, view } = input
  if (previous === null || approved === undefined) return []
  if (firewallOf(approved) === undefined || firewallOf(spec) === undefined) return []
  const moves = findAddressMoves({ ...input, previous, approved })
  const before = adminsOutside({ spec: approved, resolved: previous })
  const after = adminsOutside({ spec, resolved })
  const closed = Object.entries(resolved.node).flatMap(([key, { ip, secondIp }]) => {
    const id = key as HostId
    const host = view.hosts[id]
    if (host === undefined || previous.node[id] === undefined) return []
    // Where others have moved, an unreachable host has probably left its network too.
    if (!host.online.value && moves.length > 0) return []
    return (host.measured?.value.addresses ?? [])
      .filter((one) => (one.ip === ip || one.ip === secondIp) && hasSubnet(one))
      .map((one) => ({ id, name: host.name, network: subnetOf(one) }))
      .filter(({ network }) => {
        const move = moves.find((one) => one.id === id && familyOf(one.after) === familyOf(network))
        const isFollowed =
          move !== undefined && isInAny(LAN_NETWORKS, move.to.ip) && followsAdmins(previous, id)
        return (isFollowed || reaches(before, move?.before ?? network)) && !reaches(after, network)
      })
  })
  return [...Map.groupBy(closed, ({ network }) => network)].map(([network, hosts]) => {
    const args = {
      network,
      hosts: formatHostNames(hosts),
      admins: firewallOf(spec)?.admins?.join(', ') ?? '',
    }
    return finding('asks', createMessage('finding.admins-elsewhere', args), idsOf(hosts))
  })
}

/** Says how a plan would take access away that the approved firewall gives, or returns null. */
export const findLostAccess = (approved: Config, plan: Pick<Plan, 'spec' | 'resolved' | 'findings'>) => {
  const firewall = firewallOf(plan.spec)
  if (firewall === undefined) return null
  if (firewallOf(approved.spec) === undefined) return 'that would turn on the firewall'
  const lost = adminsOutside(approved).filter((cidr) => !coversNetworks(firewall.admins ?? [], [cidr]))
  if (lost.length > 0) return `that would remove ${lost.join(', ')} from firewall.admins`
  const [message] = [
    ...findClosedPorts(approved.spec, plan),
    ...plan.findings.map(({ said }) => said).filter(({ code }) => code === 'finding.admins-elsewhere'),
  ]
  return message === undefined ? null : formatMessage(message)
}
