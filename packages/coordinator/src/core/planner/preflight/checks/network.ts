import {
  type Cidr,
  cidrContains,
  cidrsOverlap,
  firewallOf,
  parseCidr,
  SAVED_IPTABLES,
} from '@drover/protocol'
import { cidrsIn, disabledComponentsOf } from '@drover/protocol/spec'
import { WEB_PORTS } from '@drover/protocol/systems'
import type { HostCheck, HostCheckInput } from './check.ts'

const rangesOf = ({ spec }: HostCheckInput): readonly (readonly [field: string, cidr: string])[] =>
  (['pods', 'services'] as const).flatMap((field) =>
    cidrsIn(spec.network[field]).map((cidr) => [`network.${field}`, cidr] as const),
  )

/**
 * Returns the host's networks and routes that conflict with a cluster CIDR. A network conflicts if it
 * overlaps the CIDR. A route conflicts only if it lies inside it, because k3s's more specific routes win over
 * a wider one.
 */
const findOverlaps = (
  { measured }: HostCheckInput,
  range: Cidr,
): readonly (readonly ['fatal' | 'asks', string])[] => {
  const own = measured.addresses.map(({ ip, prefix }) => `${ip}/${String(prefix)}`)
  const isOwn = (route: Cidr): boolean => measured.addresses.some(({ ip }) => cidrContains(route, ip))
  const isWithin = (text: string): boolean => {
    const route = parseCidr(text)
    return route !== null && !isOwn(route) && route.prefix >= range.prefix && cidrsOverlap(range, route)
  }
  const touches = (text: string): boolean => {
    const network = parseCidr(text)
    return network !== null && cidrsOverlap(range, network)
  }
  return [
    ...own.filter(touches).map((text) => ['fatal', text] as const),
    ...(measured.routes ?? []).filter(isWithin).map((text) => ['asks', text] as const),
  ]
}

export const checkCidrOverlap: HostCheck = (target) =>
  rangesOf(target).flatMap(([field, cidr]) => {
    const range = parseCidr(cidr)
    return range === null
      ? []
      : findOverlaps(target, range).map(([level, network]) => [level, { field, cidr, network }] as const)
  })

export const checkDefaultRoute: HostCheck = ({ measured: { defaultInterface } }) =>
  defaultInterface === null ? [['note']] : []

export const checkCloudSetup: HostCheck = ({ measured: { traits } }) => {
  const units = traits?.cloudSetup
  if (units === undefined) return null
  return units.length === 0 ? [] : [['asks', { units: units.join(' ') }]]
}

const MERGE_ADVICE = 'set firewall: true in the spec, which opens the ports in it'

const disableFirewallAdvice = (other: string): string => {
  if (other === SAVED_IPTABLES)
    return `${MERGE_ADVICE} for good (don't flush these rules: on Oracle Cloud they protect the boot volume), and let the hosts reach each other in the cloud's security list`
  if (other.startsWith('ufw')) return `${MERGE_ADVICE}, or turn it off with sudo ufw disable`
  return other.startsWith('firewalld')
    ? `${MERGE_ADVICE}, or turn it off with sudo systemctl disable --now firewalld`
    : 'remove the rule that drops everything else, also from the file that loads it at boot, such as /etc/nftables.conf'
}

/**
 * Warns about another active firewall when the spec has none. If the spec has one, the firewall checks report
 * this instead.
 */
export const checkOtherFirewall: HostCheck = ({ host: { own, seenAt }, spec }) => {
  if (seenAt === null) return null
  const other = own.firewall.inCharge
  return other === null || firewallOf(spec) !== undefined
    ? []
    : [['asks', { other, command: disableFirewallAdvice(other) }]]
}

/** ServiceLB forwards these ports on every host to Traefik, ahead of any local listener. */
export const checkWebPorts: HostCheck = ({ measured: { usedPorts }, spec }) => {
  const disabled = disabledComponentsOf(spec)
  if (disabled.includes('traefik') || disabled.includes('servicelb')) return []
  return usedPorts
    .filter((port) => WEB_PORTS.includes(port.split(' ')[0] ?? ''))
    .map((port) => ['asks', { port }] as const)
}
