import { type Cidr, cidrsOverlap, parseCidr } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

/** The network interfaces that flannel creates for each backend type. */
const BACKEND_LINKS: Readonly<Record<string, readonly string[]>> = {
  vxlan: ['flannel.1', 'flannel-v6.1'],
  wireguard: ['flannel-wg', 'flannel-wg-v6'],
  'host-gw': [],
}

const SettingsSchema = z.looseObject({ Backend: z.looseObject({ Type: z.string() }) })

/** Parses the backend type from flannel's net-conf.json. Returns null if it is missing or unknown. */
export const parseFlannelBackend = (text: string): string | null => {
  const type = parseJsonAs(SettingsSchema, text)?.Backend.Type
  return type !== undefined && Object.hasOwn(BACKEND_LINKS, type) ? type : null
}

/** Maps k3s backend names to flannel's, where they differ. */
const BACKEND_ALIASES: Readonly<Record<string, string>> = { 'wireguard-native': 'wireguard' }

/** Returns the flannel backend type set in a server's k3s config. The k3s default is VXLAN. */
export const configuredFlannelBackend = (dropIn: string): string => {
  const name = /^flannel-backend: *"?([a-z0-9-]+)/m.exec(dropIn)?.[1] ?? 'vxlan'
  return BACKEND_ALIASES[name] ?? name
}

/** Returns the interfaces in `links` that were left behind by a different flannel backend. */
export const staleFlannelLinks = (backend: string, links: readonly string[]): readonly string[] =>
  Object.entries(BACKEND_LINKS)
    .filter(([type]) => type !== backend)
    .flatMap(([, names]) => names.filter((name) => links.includes(name)))

/** Parses the cluster's pod CIDRs from flannel's subnet.env. */
export const parseFlannelPodCidrs = (text: string): readonly Cidr[] =>
  [...text.matchAll(/^FLANNEL_(?:IPV6_)?NETWORK=(\S+)$/gm)]
    .flatMap(([, network = '']) => parseCidr(network) ?? [])
    .filter(({ prefix }) => prefix > 0)

/** Returns true if a CIDR lies within one of the networks and is smaller than it. */
export const isStrictSubnetOf = (networks: readonly Cidr[], text: string): boolean => {
  const subnet = parseCidr(text)
  return (
    subnet !== null &&
    networks.some((network) => subnet.prefix > network.prefix && cidrsOverlap(network, subnet))
  )
}
