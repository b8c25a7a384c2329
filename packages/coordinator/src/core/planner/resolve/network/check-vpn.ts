import {
  createMessage,
  type Finding,
  type HostId,
  type HostView,
  isInAny,
  type Message,
  type ResolvedConfig,
} from '@drover/protocol'
import { podNetworkOf } from '@drover/protocol/spec'
import { rulesetAllows } from '@drover/protocol/firewall'
import { finding } from '../../finding.ts'
import { desiredFirewall } from '../../firewall/ruleset.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'

/** Tailscale drops packets from this range on every other interface. */
const CGNAT = '100.64.0.0/10'

type NodeAddress = ResolvedConfig['node'][HostId]
type Vpn = NonNullable<NonNullable<HostView['measured']>['value']['vpns']>[number]

/**
 * Warns if the firewall would close a VPN's listening port. Testing the new rules can't catch this, because
 * an established tunnel keeps working and only fails later.
 */
const closedPortMessage = (
  { spec }: ResolveInput,
  resolved: ResolvedConfig,
  { id, host, vpn }: { readonly id: HostId; readonly host: string; readonly vpn: Vpn },
): Message | null => {
  const { iface, port } = vpn
  const ruleset = desiredFirewall({ spec, resolved }, id)?.ruleset
  if (ruleset === undefined) return null
  if (port !== null)
    return rulesetAllows(ruleset, { from: '0.0.0.0', proto: 'udp', port })
      ? null
      : createMessage('finding.vpn-closed', { host, iface, port })
  const isAnyOpen = ruleset.admit.some(({ from, proto }) => from === 'anyone' && proto === 'udp')
  return iface === resolved.node[id]?.iface && !isAnyOpen
    ? createMessage('finding.vpn-port', { host, iface })
    : null
}

const conflictMessage = (
  { spec }: ResolveInput,
  { host, ip, iface }: NodeAddress & { readonly host: string },
  vpn: Vpn,
): Message | null => {
  if (vpn.iface === 'tailscale0' && iface !== vpn.iface && isInAny([CGNAT], ip))
    return createMessage('finding.vpn-cgnat', { host, ip, iface })
  const { backend, ports } = podNetworkOf(spec)
  return vpn.port !== null && ports.includes(vpn.port)
    ? createMessage('finding.vpn-same-port', { host, iface: vpn.iface, port: vpn.port, backend })
    : null
}

/** Reports conflicts between a host's VPN and the cluster's addresses, ports or firewall. */
export const checkVpnConflicts = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] =>
  (Object.entries(resolved.node) as [HostId, NodeAddress][]).flatMap(([id, nodeAddress]) => {
    const { name: host = id, measured } = input.view.hosts[id] ?? {}
    return (measured?.value.vpns ?? []).flatMap((vpn) => {
      const fatal = conflictMessage(input, { ...nodeAddress, host }, vpn)
      const asks = closedPortMessage(input, resolved, { id, host, vpn })
      return [
        ...(fatal === null ? [] : [finding('fatal', fatal, [id])]),
        ...(asks === null ? [] : [finding('asks', asks, [id])]),
      ]
    })
  })
