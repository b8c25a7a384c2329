import {
  admits,
  type Finding,
  holds,
  type HostId,
  type HostView,
  parseCidr,
  type Said,
  say,
  type Settled,
} from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { desiredFirewall } from '../firewall/ruleset.ts'
import { overlayOf } from '../../spec/overlay.ts'
import type { SettleInput } from './settle-input.ts'

/** Tailscale drops packets from this range on every other interface. */
const CGNAT = parseCidr('100.64.0.0/10')

type Place = Settled['node'][HostId]
type Vpn = NonNullable<NonNullable<HostView['measured']>['value']['vpns']>[number]

/** Like an open connection, a tunnel survives a firewall trial that closes its port, and only fails later. */
const closedPort = (
  { spec }: SettleInput,
  settled: Settled,
  { id, host, vpn }: { readonly id: HostId; readonly host: string; readonly vpn: Vpn },
): Said | null => {
  const { iface, port } = vpn
  const ruleset = desiredFirewall({ spec, settled }, id)?.ruleset
  if (ruleset === undefined) return null
  if (port !== null)
    return admits(ruleset, { from: '0.0.0.0', proto: 'udp', port })
      ? null
      : say('finding.vpn-closed', { host, iface, port })
  const isAnyOpen = ruleset.admit.some(({ from, proto }) => from === 'anyone' && proto === 'udp')
  return iface === settled.node[id]?.iface && !isAnyOpen ? say('finding.vpn-port', { host, iface }) : null
}

const clash = (
  { spec }: SettleInput,
  { host, ip, iface }: Place & { readonly host: string },
  vpn: Vpn,
): Said | null => {
  if (vpn.iface === 'tailscale0' && iface !== vpn.iface && CGNAT !== null && holds(CGNAT, ip))
    return say('finding.vpn-cgnat', { host, ip, iface })
  const { backend, ports } = overlayOf(spec)
  return vpn.port !== null && ports.includes(vpn.port)
    ? say('finding.vpn-same-port', { host, iface: vpn.iface, port: vpn.port, backend })
    : null
}

/** Reports conflicts between a host's VPN and the cluster's addresses, ports or firewall. */
export const findVpn = (input: SettleInput, settled: Settled): readonly Finding[] =>
  (Object.entries(settled.node) as [HostId, Place][]).flatMap(([id, place]) => {
    const { name: host = id, measured } = input.view.hosts[id] ?? {}
    return (measured?.value.vpns ?? []).flatMap((vpn) => {
      const [fatal, asks] = [
        clash(input, { ...place, host }, vpn),
        closedPort(input, settled, { id, host, vpn }),
      ]
      return [
        ...(fatal === null ? [] : [finding('fatal', fatal, [id])]),
        ...(asks === null ? [] : [finding('asks', asks, [id])]),
      ]
    })
  })
