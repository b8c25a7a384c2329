import { type Cidr, isShared, parseCidr } from '@drover/protocol'
import * as z from 'zod'
import { jsonAs } from '../parse/json-as.ts'

/** The network interfaces that flannel creates for each backend type. */
const LINKS: Readonly<Record<string, readonly string[]>> = {
  vxlan: ['flannel.1', 'flannel-v6.1'],
  wireguard: ['flannel-wg', 'flannel-wg-v6'],
  'host-gw': [],
}

const SettingsSchema = z.looseObject({ Backend: z.looseObject({ Type: z.string() }) })

/** Parses the backend type from flannel's net-conf.json. Returns null if it is missing or unknown. */
export const backendIn = (text: string): string | null => {
  const type = jsonAs(SettingsSchema, text)?.Backend.Type
  return type !== undefined && Object.hasOwn(LINKS, type) ? type : null
}

/** Maps k3s backend names to flannel's, where they differ. */
const NAMES: Readonly<Record<string, string>> = { 'wireguard-native': 'wireguard' }

/** Returns the flannel backend type set in a server's k3s config. The k3s default is VXLAN. */
export const backendNamed = (dropIn: string): string => {
  const name = /^flannel-backend: *"?([a-z0-9-]+)/m.exec(dropIn)?.[1] ?? 'vxlan'
  return NAMES[name] ?? name
}

/** Returns the interfaces in `links` that were left behind by a different flannel backend. */
export const linksOfOthers = (backend: string, links: readonly string[]): readonly string[] =>
  Object.entries(LINKS)
    .filter(([type]) => type !== backend)
    .flatMap(([, names]) => names.filter((name) => links.includes(name)))

/** Parses the cluster's pod CIDRs from flannel's subnet.env. */
export const podNetworksIn = (text: string): readonly Cidr[] =>
  [...text.matchAll(/^FLANNEL_(?:IPV6_)?NETWORK=(\S+)$/gm)]
    .flatMap(([, network = '']) => parseCidr(network) ?? [])
    .filter(({ prefix }) => prefix > 0)

/** Returns true if a CIDR lies within one of the networks and is smaller than it. */
export const isPartOf = (networks: readonly Cidr[], text: string): boolean => {
  const part = parseCidr(text)
  return part !== null && networks.some((whole) => part.prefix > whole.prefix && isShared(whole, part))
}
