// Works out how the IPv4 addresses in a spec change when its hosts get new ones.
import { type Cidr, cidrContains, parseCidr } from '../net/cidr.ts'
import { formatIpAddress } from '../net/merge-cidrs.ts'

/** A host's old address, and its new one with the prefix length. */
export type AddressMove = { readonly from: string; readonly to: string }

/** `to` is null if the new value can't be derived. */
export type AddressEdit = {
  readonly path: readonly (string | number)[]
  readonly from: string
  readonly to: string | null
}

const ADDRESS = /(?<![\w.])\d{1,3}(?:\.\d{1,3}){3}(?:\/\d{1,2})?(?![\w.])/g
const FIELDS =
  /^(?:network\.(?:node|joinUrl)|apiEndpoint|vip\.address|(?:tlsSans|firewall\.admins|addons\.\d+\.pool)(?:\.\d+)?|nodes\..+\.(?:address|joinUrl))$/

type Subnet = { readonly before: Cidr; readonly after: Cidr }
type Renumbering = { readonly moves: readonly AddressMove[]; readonly subnets: readonly Subnet[] }

const ipOf = (cidr: string): string => cidr.replace(/\/.*/, '')
const textOf = ({ base, prefix }: Cidr): string => `${formatIpAddress(4, base)}/${String(prefix)}`

/**
 * Returns a moved host's old and new subnet. The old prefix length isn't recorded, so it is assumed to equal
 * the new prefix length.
 */
const subnetOf = ({ from, to }: AddressMove): readonly Subnet[] => {
  const after = parseCidr(to)
  const before = after && parseCidr(`${from}/${String(after.prefix)}`)
  return after === null || before === null || before.base === after.base ? [] : [{ before, after }]
}

/**
 * Moves an address to the same offset in the new subnet. Returns null if a moved host now has the resulting
 * address.
 */
const inNewSubnet = ({ moves, subnets }: Renumbering, text: string): string | null => {
  const [ip = '', prefix] = text.split('/')
  const subnet = subnets.find(({ before }) => cidrContains(before, ip))
  if (subnet === undefined) return text
  const moved = formatIpAddress(
    4,
    (parseCidr(`${ip}/32`)?.address ?? 0n) - subnet.before.base + subnet.after.base,
  )
  if (moves.some(({ to }) => ipOf(to) === moved)) return null
  return prefix === undefined ? moved : `${moved}/${prefix}`
}

/**
 * Replaces a network that contained a host's old address with that host's new subnet, unless the network also
 * contains the new address.
 */
const renumberNetwork = ({ moves }: Renumbering, text: string): string => {
  const cidr = parseCidr(text)
  const move = moves.find(
    ({ from, to }) => cidr !== null && cidrContains(cidr, from) && !cidrContains(cidr, ipOf(to)),
  )
  const after = move && parseCidr(move.to)
  return after ? textOf(after) : text
}

const renumberAddress = (renumbering: Renumbering, field: string, text: string): string | null => {
  // In these fields, the address of another machine is left unchanged, because its new address is unknown.
  const isNetwork = field === 'network.node' || field.startsWith('firewall.')
  const isAnnounced = field.startsWith('vip.') || field.startsWith('addons.')
  const host = renumbering.moves.find(({ from }) => text === from || text === `${from}/32`)
  if (host !== undefined && !isAnnounced) return text.replace(host.from, ipOf(host.to))
  return isNetwork ? renumberNetwork(renumbering, text) : inNewSubnet(renumbering, text)
}

const stringsIn = (value: unknown, path: AddressEdit['path']): readonly Omit<AddressEdit, 'to'>[] => {
  if (typeof value === 'string') return [{ path, from: value }]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, item]) =>
    stringsIn(item, [...path, Array.isArray(value) ? Number(key) : key]),
  )
}

/** Lists the values of a spec, as written or as approved, that name a moved host or its old subnet. */
export const findAddressEdits = (spec: unknown, moves: readonly AddressMove[]): readonly AddressEdit[] => {
  const renumbering = { moves, subnets: moves.flatMap(subnetOf) }
  return stringsIn(spec, [])
    .filter(({ path }) => FIELDS.test(path.join('.')))
    .map(({ path, from }) => {
      const renumber = (text: string): string | null => renumberAddress(renumbering, path.join('.'), text)
      const isDerived = (from.match(ADDRESS) ?? []).every((text) => renumber(text) !== null)
      return { path, from, to: isDerived ? from.replaceAll(ADDRESS, (text) => renumber(text) ?? text) : null }
    })
    .filter(({ from, to }) => from !== to)
}

/** Returns a copy of a spec with the edits whose new value is known. */
export const withAddressEdits = <T extends object>(spec: T, edits: readonly AddressEdit[]): T => {
  const copy = JSON.parse(JSON.stringify(spec)) as T
  for (const { path, to } of edits) {
    const parent = path.slice(0, -1).reduce((value: object, key) => Reflect.get(value, key) as object, copy)
    if (to !== null) Reflect.set(parent, path.at(-1) ?? '', to)
  }
  return copy
}
