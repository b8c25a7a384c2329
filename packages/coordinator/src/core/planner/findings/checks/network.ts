import { type Cidr, holds, isShared, parseCidr } from '@drover/protocol'
import { disabledIn } from '../../../spec/options.ts'
import type { Check, Checked } from './check.ts'

const rangesOf = ({ spec }: Checked): readonly (readonly [field: string, cidr: string])[] => [
  ['network.pods', spec.network.pods],
  ['network.services', spec.network.services],
]

/**
 * A network that the host is on must not overlap a cluster CIDR. Other routes matter only if they lie inside
 * the CIDR, because k3s's own routes are more specific than a wider one.
 */
const overlapping = (
  { measured }: Checked,
  range: Cidr,
): readonly (readonly ['fatal' | 'asks', string])[] => {
  const own = measured.addresses.map(({ ip, prefix }) => `${ip}/${String(prefix)}`)
  const isOwn = (route: Cidr): boolean => measured.addresses.some(({ ip }) => holds(route, ip))
  const isWithin = (text: string): boolean => {
    const route = parseCidr(text)
    return route !== null && !isOwn(route) && route.prefix >= range.prefix && isShared(range, route)
  }
  const touches = (text: string): boolean => {
    const network = parseCidr(text)
    return network !== null && isShared(range, network)
  }
  return [
    ...own.filter(touches).map((text) => ['fatal', text] as const),
    ...(measured.routes ?? []).filter(isWithin).map((text) => ['asks', text] as const),
  ]
}

export const checkOverlap: Check = (of) =>
  rangesOf(of).flatMap(([field, cidr]) => {
    const range = parseCidr(cidr)
    return range === null
      ? []
      : overlapping(of, range).map(([level, network]) => [level, { field, cidr, network }] as const)
  })

export const checkRoute: Check = ({ measured: { defaultInterface } }) =>
  defaultInterface === null ? [['note']] : []

export const checkCloudSetup: Check = ({ measured: { traits } }) => {
  const units = traits?.cloudSetup
  if (units === undefined) return null
  return units.length === 0 ? [] : [['asks', { units: units.join(' ') }]]
}

const MERGE = 'add firewall to the spec, which opens the ports in it'

const toTurnOff = (other: string): string => {
  if (other.startsWith('ufw')) return `${MERGE}, or turn it off with sudo ufw disable`
  return other.startsWith('firewalld')
    ? `${MERGE}, or turn it off with sudo systemctl disable --now firewalld`
    : 'take away the rule that drops everything else'
}

/** If the spec has a firewall, another active firewall is an error that a separate finding reports. */
export const checkFirewall: Check = ({ host: { own, seenAt }, spec }) => {
  if (seenAt === null) return null
  const other = own.firewall.inCharge
  return other === null || spec.firewall !== undefined ? [] : [['asks', { other, command: toTurnOff(other) }]]
}

/** ServiceLB forwards these ports on every host to Traefik, ahead of any local listener. */
const WEB = ['tcp/80', 'tcp/443']

export const checkWebPorts: Check = ({ measured: { usedPorts }, spec }) => {
  const off = disabledIn(spec)
  if (off.includes('traefik') || off.includes('servicelb')) return []
  return usedPorts
    .filter((port) => WEB.includes(port.split(' ')[0] ?? ''))
    .map((port) => ['asks', { port }] as const)
}
