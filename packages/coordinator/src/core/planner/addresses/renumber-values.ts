// Works out what each address in a spec becomes when hosts have moved.
import {
  cidrStringsOverlap,
  formatIpAddress,
  isInAny,
  LAN_NETWORKS,
  parseAddress,
  parseCidr,
  type ResolvedConfig,
} from '@drover/protocol'
import { coversNetworks } from '@drover/protocol/net'
import { familyOf, parseAddressPool, splitCommaList } from '@drover/protocol/spec'
import { type AddressMove, hasSubnet } from './address-moves.ts'

export type Renumbering = {
  readonly previous: ResolvedConfig
  readonly moves: readonly AddressMove[]
  /** The node addresses that the connected members have now. */
  readonly current: readonly string[]
  /** Set if no person reviews the plan. */
  readonly unasked?: true | undefined
  /** The address from which that person asks. */
  readonly operator?: string | undefined
}

/** `value` is null if it can't be derived. `needsReview` is set unless it only follows the hosts. */
export type Renumbered<T> = { readonly value: T | null; readonly needsReview: boolean }

const ADDRESS = /(?<![\w.:])(?:\d{1,3}(?:\.\d{1,3}){3}|[\da-f]*:[\da-f]*:[\da-f:]*)(?:\/\d{1,3})?(?![\w.])/gi

const singleAddress = (ip: string): string => `${ip}/${familyOf(ip) === 4 ? '32' : '128'}`

const moveOf = ({ moves }: Renumbering, text: string): AddressMove | undefined =>
  moves.find(({ from }) => text === from.ip || text === singleAddress(from.ip))

/** True if no connected member is left in the network, other than in the move's new subnet. */
const isAbandoned = ({ current }: Renumbering, network: string, { after, to }: AddressMove): boolean =>
  hasSubnet(to) && !current.some((ip) => isInAny([network], ip) && !isInAny([after], ip))

const numberOf = (text: string): bigint => parseAddress(text.replace(/\/.*/, ''))?.value ?? 0n

const sizeOf = (cidr: string): bigint =>
  1n << BigInt((familyOf(cidr) === 4 ? 32 : 128) - (parseCidr(cidr)?.prefix ?? 0))

/** Returns the same place in the new subnet, or null if that place is reserved or a member has it. */
const inNewSubnet = ({ current }: Renumbering, { before, after }: AddressMove, text: string) => {
  const [ip = '', prefix] = text.split('/')
  const size = sizeOf(after)
  const offset = (numberOf(ip) % sizeOf(before)) % size
  const moved = formatIpAddress(familyOf(ip), numberOf(after) + offset)
  if (prefix !== undefined) return sizeOf(text) < size ? `${moved}/${prefix}` : null
  return current.includes(moved) || offset === 0n || offset === size - 1n ? null : moved
}

const replaceAddresses = (text: string, replace: (address: string) => string | null): string | null =>
  (text.match(ADDRESS) ?? []).some((address) => replace(address) === null)
    ? null
    : text.replaceAll(ADDRESS, (address) => replace(address) ?? address)

/** Renumbers an address that no host has, if all members have left its subnet. */
const followSubnet = (renumbering: Renumbering, text: string): string | null => {
  const [ip = ''] = text.split('/')
  const move = renumbering.moves.find(
    (one) =>
      isInAny([one.before], ip) && !isInAny([one.after], ip) && isAbandoned(renumbering, one.before, one),
  )
  return move === undefined ? text : inNewSubnet(renumbering, move, text)
}

/** Renumbers a value that names hosts or other machines in their network, such as a URL. */
export const renumberEndpoint = (renumbering: Renumbering, text: string): Renumbered<string> => {
  const ownOnly = replaceAddresses(text, (one) => moveOf(renumbering, one)?.to.ip ?? one)
  const value = replaceAddresses(
    text,
    (one) => moveOf(renumbering, one)?.to.ip ?? followSubnet(renumbering, one),
  )
  return { value, needsReview: value !== ownOnly }
}

export const renumberPinnedAddress = (renumbering: Renumbering, text: string): Renumbered<string> => ({
  value: replaceAddresses(text, (one) => moveOf(renumbering, one)?.to.ip ?? one),
  needsReview: true,
})

export const renumberPool = (renumbering: Renumbering, text: string): Renumbered<string> => {
  const value = replaceAddresses(text, (one) => followSubnet(renumbering, one))
  const isValid = value === text || parseAddressPool(value ?? '') !== null
  return { value: isValid ? value : null, needsReview: true }
}

/** The virtual IP is in the servers' subnet, whatever size that had. */
export const renumberVip = (renumbering: Renumbering, vip: string): Renumbered<string> => {
  const move = renumbering.moves.find(
    (one) =>
      renumbering.previous.roles[one.id] === 'server' &&
      familyOf(one.after) === familyOf(vip) &&
      !isInAny([one.after], vip) &&
      isAbandoned(renumbering, one.before, one),
  )
  return { value: move === undefined ? vip : inNewSubnet(renumbering, move, vip), needsReview: true }
}

/** `network.node` holds all members, so it changes only once they have all left it. */
export const renumberNodeNetwork = (renumbering: Renumbering, text: string): Renumbered<string> => {
  const renumber = (cidr: string): string =>
    renumbering.moves.find(
      (one) =>
        isInAny([cidr], one.from.ip) && !isInAny([cidr], one.to.ip) && isAbandoned(renumbering, cidr, one),
    )?.after ?? cidr
  return { value: splitCommaList(text).map(renumber).join(), needsReview: true }
}

/** True if the host's rules already admit its new network, because the admins had all of its old one. */
const isFollowed = ({ previous }: Renumbering, admins: readonly string[], move: AddressMove): boolean =>
  previous.firewall?.hosts[move.id]?.plannedNetworks !== undefined &&
  (familyOf(move.after) === 4 ? isInAny(LAN_NETWORKS, move.to.ip) : coversNetworks(admins, [move.before]))

/** Where the admins were single machines in the old subnet, only the one that asks for the plan is known. */
const askingMachineOf = (
  { operator = '', current }: Renumbering,
  others: readonly string[],
  { before, after }: AddressMove,
): string | null => {
  const isStranded = others.some((cidr) => cidrStringsOverlap(cidr, before)) && !isInAny(others, operator)
  return isStranded && isInAny([after], operator) && !current.includes(operator)
    ? singleAddress(operator)
    : null
}

/** The admins may name a LAN that the host has left again before it was moved. Its rules have followed it. */
const hasMovedTwice = (renumbering: Renumbering, admins: readonly string[], move: AddressMove): boolean =>
  isFollowed(renumbering, admins, move) &&
  admins.some((cidr) => cidr.endsWith(`/${String(move.to.prefix)}`) && coversNetworks(LAN_NETWORKS, [cidr]))

/** Returns the network that the admins gain by a move: the new subnet, if one of theirs had the host in it. */
const gainedBy = (renumbering: Renumbering, others: readonly string[], move: AddressMove): string | null => {
  const hasLeft = !isInAny([move.after], move.from.ip)
  const isMoved = hasLeft || (move.before !== move.after && isFollowed(renumbering, others, move))
  if (!isMoved || !hasSubnet(move.to) || coversNetworks(others, [move.after])) return null
  const isGained = isInAny(others, move.from.ip) || hasMovedTwice(renumbering, others, move)
  return isGained ? move.after : askingMachineOf(renumbering, others, move)
}

/**
 * The admins gain the new network. They lose the old one only in a plan that a person reviews from outside
 * it, because it may still exist behind a router.
 */
export const renumberAdmins = (
  renumbering: Renumbering,
  admins: readonly string[],
): Renumbered<readonly string[]> => {
  const { moves, unasked, operator = '' } = renumbering
  const others = admins.filter((cidr) => moveOf(renumbering, cidr) === undefined)
  const gains = moves.flatMap((move) => {
    const network = gainedBy(renumbering, others, move)
    return network === null ? [] : [{ move, network, isLeft: isAbandoned(renumbering, move.before, move) }]
  })
  const isDropped = (cidr: string): boolean =>
    unasked !== true &&
    !isInAny([cidr], operator) &&
    gains.some(({ move, isLeft }) => isLeft && coversNetworks([move.before], [cidr]))
  const kept = admins.flatMap((cidr) => {
    const move = moveOf(renumbering, cidr)
    if (move !== undefined) return [singleAddress(move.to.ip)]
    return isDropped(cidr) ? [] : [cidr]
  })
  const added = new Set(gains.map(({ network }) => network).filter((network) => !kept.includes(network)))
  return {
    value: [...kept, ...added],
    needsReview: gains.some(({ move, isLeft }) => !isLeft || !isFollowed(renumbering, others, move)),
  }
}
