import {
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
import { isMeasured } from '../servers/facts.ts'
import { chooseAddress, type Wanted } from './address.ts'
import { placeOfNode, runningOn } from './adopted.ts'
import { noAddress } from './no-address.ts'
import { isKept } from './roles/candidate.ts'
import type { SettleInput } from './settle-input.ts'

type Addresses = {
  readonly node: Settled['node']
  readonly why: readonly Said[]
  readonly findings: readonly Finding[]
}
type Place = Settled['node'][HostId]

type Answer = { readonly place: Place | null; readonly why: Said | null; readonly found: Finding | null }

const without = (said: Said, id: HostId): Answer => ({
  place: null,
  why: null,
  found: finding('fatal', said, [id]),
})

const wantedBy = ({ spec: { network } }: SettleInput): Wanted => ({
  network: network.node,
  family: parseCidr(network.pods)?.family ?? 4,
})

/**
 * Returns a member's new address if its old address or interface is gone. Null if it hasn't moved or has no
 * suitable address.
 */
const movedTo = (input: SettleInput, host: HostView, { ip, iface }: Place): Answer | null => {
  if (input.followsAddresses !== true || !isMeasured(host, input.now)) return null
  const same = host.measured?.value.addresses.filter((address) => address.ip === ip) ?? []
  if (same.some((address) => address.iface === iface)) return null
  const now = same[0] ?? chooseAddress(host, wantedBy(input))
  if (now === null) return null
  const place = { ip: now.ip, iface: now.iface }
  return {
    place,
    why: say('address.moved', { host: host.name, had: `${ip} on ${iface}`, ...place }),
    found: null,
  }
}

/**
 * A member keeps its address while the host has it. Changing the spec to another network is a fatal finding.
 */
const keptAddress = (input: SettleInput, id: HostId): Answer | null => {
  const { previous, view, spec } = input
  const [place, host] = [previous?.node[id], view.hosts[id]]
  if (previous === null || place === undefined || !isKept(view, previous, id)) return null
  const cidr = parseCidr(spec.network.node ?? '')
  const isElsewhere = cidr !== null && !holds(cidr, place.ip)
  const found = isElsewhere
    ? finding('fatal', say('finding.immutable', { field: 'network.node', was: place.ip }), [id])
    : null
  return (host === undefined ? null : movedTo(input, host, place)) ?? { place, why: null, found }
}

const freshAddress = (input: SettleInput, host: HostView, id: HostId): Answer => {
  if (!isMeasured(host, input.now)) return without(say('finding.no-inventory', { host: host.name }), id)
  const wanted = wantedBy(input)
  const chosen = chooseAddress(host, wanted)
  return chosen === null
    ? without(noAddress(host, wanted), id)
    : { place: { ip: chosen.ip, iface: chosen.iface }, why: chosen.why, found: null }
}

/** An adopted Node keeps its address. */
const foundAddress = (input: SettleInput, adopts: Settled['adopts'], id: HostId): Answer | null => {
  const existing = runningOn(input, adopts, id)
  const place = existing === undefined ? null : placeOfNode(input, id, existing)
  return place === null ? null : { place, why: null, found: null }
}

const addressOf = (input: SettleInput, adopts: Settled['adopts'], id: HostId): Answer => {
  const host = input.view.hosts[id]
  const found = foundAddress(input, adopts, id)
  if (found !== null) return found
  const kept = keptAddress(input, id)
  if (kept !== null) return kept
  return host === undefined ? { place: null, why: null, found: null } : freshAddress(input, host, id)
}

/** Chooses each host's node address, with the reason. */
export const chooseAddresses = (
  input: SettleInput,
  adopts: Settled['adopts'],
  ids: readonly HostId[],
): Addresses => {
  const answers = ids.map((id) => [id, addressOf(input, adopts, id)] as const)
  return {
    node: Object.fromEntries(
      answers.flatMap(([id, { place }]) => (place === null ? [] : [[id, place] as const])),
    ),
    why: answers.flatMap(([, { why }]) => (why === null ? [] : [why])),
    findings: answers.flatMap(([, { found }]) => (found === null ? [] : [found])),
  }
}
