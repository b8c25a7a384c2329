import {
  type Address,
  type ClusterSpec,
  createMessage,
  type HostMeasurements,
  type HostView,
} from '@drover/protocol'
import { familyOf } from '@drover/protocol/spec'
import { rankAddresses } from './choose-address.ts'
import { completeChoice, type NodeChoice, type ResolvedNode } from './choose-node.ts'
import { isInAny } from './reachability.ts'

/** A host whose address is already decided. */
export type Peer = { readonly host: HostView; readonly node: ResolvedNode }

/**
 * A /32 address, as at Hetzner or on Tailscale, names no network, so routes and the interface's name count
 * too.
 */
const addressNear = (own: HostMeasurements, peer: ResolvedNode): Address | undefined => {
  const usable = [...new Set(own.addresses.map(({ iface }) => iface))]
    .flatMap((network) => rankAddresses(own, { network, family: familyOf(peer.ip) }))
    .filter(({ rejection }) => rejection === null)
  const sharedRoutes = (own.routes ?? []).filter((route) => isInAny([route], peer.ip))
  return (
    usable.find(({ ip, prefix }) => isInAny([`${ip}/${String(prefix)}`], peer.ip)) ??
    usable.find(({ ip }) => isInAny(sharedRoutes, ip)) ??
    usable.find(({ iface }) => iface === peer.iface)
  )
}

/** Chooses an address in a peer's network, if the peer doesn't use the interface of its default route. */
export const followPeer = (spec: ClusterSpec, host: HostView, peer: Peer): NodeChoice | null => {
  const [own, theirs] = [host.measured?.value, peer.host.measured?.value]
  if (own === undefined || theirs === undefined || theirs.defaultInterface === peer.node.iface) return null
  const found = addressNear(own, peer.node)
  if (found === undefined || found.iface === own.defaultInterface) return null
  const { ip, iface } = found
  const why = createMessage('address.peer', { host: host.name, ip, iface, peer: peer.host.name })
  return completeChoice(spec, host, { ip, iface, why })
}
