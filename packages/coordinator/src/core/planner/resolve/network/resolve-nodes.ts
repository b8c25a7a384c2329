import {
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  type Message,
  type ResolvedConfig,
} from '@drover/protocol'
import { bootstrapAddonsOf, ipFamiliesOf } from '@drover/protocol/spec'
import { hostNameOf } from '../../cluster-state/names.ts'
import { serverUrlFor, specJoinUrlOf } from '../../cluster-state/addresses.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import { isSamePlace } from '../../addresses/address-moves.ts'
import { checkSites } from './check-sites.ts'
import { checkNodeNames, withNodeNames } from './node-names.ts'
import { withSites } from './sites.ts'
import { awaitsCloudController, kubeletArgOf } from '../../cluster-state/node-readiness.ts'
import { finding } from '../../finding.ts'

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
const checkIpv6 = (input: ResolveInput, { node }: ResolvedConfig): readonly Finding[] => {
  if (!ipFamiliesOf(input.spec).includes(6) || Object.keys(node).length === 0) return []
  return (Object.keys(node) as HostId[]).flatMap((id) => {
    const host = input.view.hosts[id]
    const isInPlace = input.previous === null || isSamePlace(input.previous.node[id] ?? node[id], node[id])
    return host === undefined || (host.own.k3s?.wasActive === true && isInPlace)
      ? []
      : [...checkRouterAdvertisements(id, host), ...checkDefaultRoute(id, host)]
  })
}

/** Says, when hosts are about to join, that their Nodes need a cloud controller that k3s doesn't bring. */
const checkCloudController = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const { spec, view } = input
  const cluster = { spec, view, resolved }
  const joining = (Object.keys(resolved.roles) as HostId[])
    .filter((id) => view.hosts[id]?.own.k3s?.wasActive !== true && resolved.adopts?.includes(id) !== true)
    .filter((id) => awaitsCloudController(cluster, id))
  if (joining.length === 0) return []
  const addons = bootstrapAddonsOf(spec).map(({ name }) => name)
  const isFirst = joining.includes(resolved.seed)
  // Without its own cloud controller, k3s doesn't pass two addresses to the kubelet.
  const unaddressed =
    ipFamiliesOf(spec).length > 1
      ? joining.filter((id) => kubeletArgOf(cluster, id, 'node-ip') === undefined)
      : []
  return [
    addons.length > 0
      ? finding('note', createMessage('finding.cloud-controller.addon', { addons: addons.join(', ') }))
      : finding(isFirst ? 'asks' : 'note', createMessage('finding.cloud-controller')),
    ...unaddressed.map((id) => {
      const { ip, secondIp } = resolved.node[id] ?? {}
      const args = { host: hostNameOf(input, id), ips: [ip, secondIp].join() }
      return finding('note', createMessage('finding.kubelet-node-ip', args), [id])
    }),
  ]
}

/** Adds to the hosts' node addresses their external addresses and their Nodes' names. */
export const completeNodes = (
  input: ResolveInput,
  cluster: Pick<ResolvedConfig, 'roles' | 'node' | 'seed' | 'adopts'>,
): ResolvedConfig['node'] => withNodeNames(input, withSites(input, cluster))

/** Explains why agents don't join at a server's node address. */
export const whyRemote = (
  { spec, view }: ResolveInput,
  resolved: Pick<ResolvedConfig, 'roles' | 'node' | 'seed' | 'apiEndpoint'>,
): readonly Message[] =>
  (Object.keys(resolved.node) as HostId[])
    .filter((id) => resolved.node[id]?.remote === true)
    .map((id) => {
      const input = { spec, view, resolved }
      const url = specJoinUrlOf(input, id) ?? serverUrlFor(input, id, resolved.seed)
      return createMessage('external.remote', { host: hostNameOf(input, id), url })
    })

export const checkNodes = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] =>
  [checkNodeNames, checkSites, checkIpv6, checkCloudController].flatMap((check) => check(input, resolved))
