import { type Cidr, holds, isShared, parseCidr } from '@drover/protocol'
import { disabledIn } from '../../../spec/options.ts'
import type { Check, Checked } from './check.ts'

const rangesOf = ({ spec }: Checked): readonly (readonly [field: string, cidr: string])[] => [
  ['network.pods', spec.network.pods],
  ['network.services', spec.network.services],
]

/**
 * A network that the host is on may not touch a range. Of its other routes only one within a range matters:
 * k3s's own are more specific than a wider one.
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

/** With a firewall in the spec another one is an error, which a finding of its own tells. */
export const checkFirewall: Check = ({ host: { own, seenAt }, spec }) => {
  if (seenAt === null) return null
  const other = own.firewall.inCharge
  return other === null || spec.firewall !== undefined ? [] : [['asks', { other, command: toTurnOff(other) }]]
}

/** ServiceLB gives Traefik these ports of every host, before anything that listens there. */
const WEB = ['tcp/80', 'tcp/443']

export const checkWebPorts: Check = ({ measured: { usedPorts }, spec }) => {
  const off = disabledIn(spec)
  if (off.includes('traefik') || off.includes('servicelb')) return []
  return usedPorts
    .filter((port) => WEB.includes(port.split(' ')[0] ?? ''))
    .map((port) => ['asks', { port }] as const)
}
