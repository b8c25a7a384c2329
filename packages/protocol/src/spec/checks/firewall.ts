import { resolvePortEntry } from '../../firewall/ports.ts'
import { cidrStringsOverlap, parseCidr, splitCommaList } from '../../net/cidr.ts'
import { mergeCidrs } from '../../net/merge-cidrs.ts'
import { type ClusterSpec, firewallOf } from '../../resources/cluster-spec.ts'
import type { FirewallSpec } from '../../resources/firewall-spec.ts'
import { otherCniOf } from '../cni.ts'
import type { SpecIssue } from '../errors/spec-error.ts'
import { k3sOptionsFor } from '../options/options.ts'

/**
 * Ports that would give control of the cluster to anyone who reaches them: etcd, kubelet, VXLAN and k3s's
 * registry. WireGuard isn't listed, because it ignores peers without a key.
 */
export const NEVER_OPEN = { tcp: [2379, 2380, 5001, 10250], udp: [8472] } as const

const boundsOf = (port: number | string): readonly [first: number, last: number] => {
  const [first = 0, last = first] = String(port).split('-').map(Number)
  return [first, last]
}

/** Builds the error for a CIDR with host bits set, which could mean either the single address or its network. */
const ambiguousCidrMessage = (text: string): string => {
  const [address = ''] = text.split('/')
  const alone = `${address}/${address.includes(':') ? '128' : '32'}`
  return `could be one address or its network: type ${alone} or ${String(mergeCidrs([text])[0])}`
}

const checkAdmins = (spec: ClusterSpec): readonly SpecIssue[] =>
  (firewallOf(spec)?.admins ?? []).flatMap((text, index, all) => {
    const { network } = spec
    const path = ['firewall', 'admins', index]
    const cidr = parseCidr(text)
    if (cidr === null) return []
    if (cidr.base !== cidr.address) return [{ path, value: text, reason: ambiguousCidrMessage(text) }]
    const own = (['pods', 'services'] as const).find(
      (field) =>
        splitCommaList(network[field]).some((range) => cidrStringsOverlap(text, range)) && cidr.prefix > 0,
    )
    if (own !== undefined)
      return [
        {
          path,
          value: text,
          reason: `overlaps network.${own} ${network[own]}, which is only for the cluster itself`,
        },
      ]
    return all.indexOf(text) < index ? [{ path, value: text, reason: 'is listed twice' }] : []
  })

const portError = (
  spec: ClusterSpec,
  port: number | string,
  { proto, to }: Pick<FirewallSpec['expose'][number], 'proto' | 'to'>,
): string | null => {
  const [first, last] = boundsOf(port)
  if (last > 65_535 || last < first) return 'must be a port from 1 to 65535, or a range such as 8000-8100'
  const tunnels = proto === 'udp' ? (otherCniOf(spec)?.known?.tunnelPorts ?? []) : []
  const own = [...NEVER_OPEN[proto], ...tunnels].find((one) => first <= one && one <= last)
  if (to !== 'anyone' || own === undefined) return null
  return `would open ${String(own)}/${proto} to anyone, who could then take over nodes or read their traffic: remove it, nodes can reach it anyway`
}

const checkExposed = (spec: ClusterSpec): readonly SpecIssue[] =>
  (firewallOf(spec)?.expose ?? []).flatMap((exposed, at) =>
    exposed.ports.flatMap((port, index) => {
      const reason = resolvePortEntry(port, exposed.proto)
        .flatMap(({ proto, ports }) => ports.map((one) => portError(spec, one, { proto, to: exposed.to })))
        .find((one) => one !== null)
      return reason === undefined
        ? []
        : [{ path: ['firewall', 'expose', at, 'ports', index], value: port, reason }]
    }),
  )

const checkNodePorts = (spec: ClusterSpec): readonly SpecIssue[] => {
  const range = k3sOptionsFor(spec, 'server')['service-node-port-range']
  if (firewallOf(spec)?.nodePorts !== 'anyone' || range === undefined) return []
  const reason = (['tcp', 'udp'] as const)
    .map((proto) => portError(spec, String(range), { proto, to: 'anyone' }))
    .find((one) => one !== null)
  return reason === undefined ? [] : [{ path: ['firewall', 'nodePorts'], value: 'anyone', reason }]
}

/** Rejects firewall networks and ports that are invalid or would expose the cluster. */
export const checkFirewallSpec = (spec: ClusterSpec): readonly SpecIssue[] => [
  ...checkAdmins(spec),
  ...checkExposed(spec),
  ...checkNodePorts(spec),
]
