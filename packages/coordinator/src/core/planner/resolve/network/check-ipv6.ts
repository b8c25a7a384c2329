import {
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  type ResolvedConfig,
} from '@drover/protocol'
import { cidrsIn, ipFamiliesOf, k3sOptionsFor, podNetworkOf } from '@drover/protocol/spec'
import { finding } from '../../finding.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import { isInAny } from './reachability.ts'

/** Nothing outside the cluster has a route to a unique local range, and flannel only masquerades IPv4. */
const checkMasquerading = ({ spec, previous, isAdoption }: ResolveInput): readonly Finding[] => {
  const cidr = cidrsIn(spec.network.pods).find((one) => isInAny(['fc00::/7'], one.replace(/\/.*/, '')))
  const isDecided = previous !== null || isAdoption === true || podNetworkOf(spec).backend === 'none'
  return cidr === undefined || isDecided || k3sOptionsFor(spec, 'server')['flannel-ipv6-masq'] !== undefined
    ? []
    : [finding('note', createMessage('finding.ipv6-masq', { cidr }))]
}

/** k3s turns on IPv6 forwarding, and with `accept_ra` at 1 the kernel then drops the routes that it learned. */
const checkRouterAdvertisements = (id: HostId, { name: host, measured }: HostView): readonly Finding[] => {
  const { addresses = [], kernel = {} } = measured?.value ?? {}
  const dynamic = addresses.filter(({ ip, dynamic: isDynamic }) => isDynamic && ip.includes(':'))
  return [...new Set(dynamic.map(({ iface }) => iface))]
    .map((iface) => ({ host, iface, sysctl: `net/ipv6/conf/${iface}/accept_ra` }))
    .filter(({ sysctl }) => kernel[sysctl] === 1)
    .map((args) => finding('asks', createMessage('finding.accept-ra', args), [id]))
}

/** The kernel needs a route to a Service's address before kube-proxy can rewrite it. */
const checkDefaultRoute = (id: HostId, { name: host, measured }: HostView): readonly Finding[] =>
  measured?.value.lacksIpv6DefaultRoute === true
    ? [finding('note', createMessage('finding.no-ipv6-route', { host }), [id])]
    : []

/** Reports what a cluster with IPv6 needs besides addresses. */
export const checkIpv6 = (input: ResolveInput, { node }: ResolvedConfig): readonly Finding[] => {
  if (!ipFamiliesOf(input.spec).includes(6) || Object.keys(node).length === 0) return []
  const onHosts = (Object.keys(node) as HostId[]).flatMap((id) => {
    const host = input.view.hosts[id]
    return host === undefined || host.own.k3s?.wasActive === true
      ? []
      : [...checkRouterAdvertisements(id, host), ...checkDefaultRoute(id, host)]
  })
  return [...checkMasquerading(input), ...onHosts]
}
