import { type Cidr, cidrsIn, cidrStringsOverlap, familyOf, parseAddress, parseCidr } from '../../net/cidr.ts'
import { DEFAULT_NETWORK_RANGES, suggestNetworkRanges } from '../../net/ranges.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue, SpecPath } from '../errors/spec-error.ts'
import { addressesIn, ipFamiliesOf, nodePrefixOf } from '../network.ts'

const UNROUTABLE_RANGES: readonly string[] = [
  '127.0.0.0/8',
  '0.0.0.0/8',
  '169.254.0.0/16',
  '224.0.0.0/3',
  '::/127',
  'fe80::/10',
  'ff00::/8',
  '::ffff:0:0/96',
]
const HOST_NAME =
  /^(?=.{1,253}$)[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)*$/i

/** Returns why other machines can't use an address, or null if they can. */
export const unroutableReason = (ip: string): string | null =>
  UNROUTABLE_RANGES.some((range) => cidrStringsOverlap(range, `${ip}/${ip.includes(':') ? '128' : '32'}`))
    ? "can't be reached from other machines"
    : null

const nameError = (text: string): string | null => {
  if (parseAddress(text) !== null) return null
  if (/^[^:]+:\d+$/.test(text)) return 'must not have a port: the API is always on 6443'
  if (/^[\d.]+$/.test(text)) return "isn't an address"
  return HOST_NAME.test(text) ? null : 'must be a hostname or an address'
}

/** Returns why a string isn't an address or hostname that other machines can use, or null if it is. */
const endpointError = (text: string): string | null => {
  if (parseAddress(text) !== null) return unroutableReason(text)
  return /^(?:.*\.)?localhost$/i.test(text) ? 'means a different machine on every machine' : nameError(text)
}

/** A SAN may be local, for clients that come through a tunnel, and may start with `*.`. */
const sanError = (name: string): string | null => nameError(name.replace(/^\*\./, ''))

const issuesOf = (path: SpecPath, value: string, reason: string | null): readonly SpecIssue[] =>
  reason === null ? [] : [{ path, value, reason }]

/** Checks that other machines can use the API endpoint, and that the certificate's SANs are well-formed. */
export const checkApiEndpointAndSans = ({ apiEndpoint, tlsSans }: ClusterSpec): readonly SpecIssue[] => [
  ...(apiEndpoint === undefined ? [] : issuesOf(['apiEndpoint'], apiEndpoint, endpointError(apiEndpoint))),
  ...tlsSans.flatMap((name, index) => issuesOf(['tlsSans', index], name, sanError(name))),
]

const addressError = ({ network }: ClusterSpec, ip: string): string | null => {
  if (parseAddress(ip) === null) return 'must be an IP address such as 203.0.113.11'
  const own = (['pods', 'services'] as const).find((field) =>
    cidrsIn(network[field]).some((cidr) =>
      cidrStringsOverlap(cidr, `${ip}/${familyOf(ip) === 4 ? 32 : 128}`),
    ),
  )
  return own === undefined
    ? unroutableReason(ip)
    : `lies in network.${own} ${network[own]}, which is only for the cluster itself`
}

const firstError = (spec: ClusterSpec, addresses: readonly string[]): string | null =>
  addresses.map((ip) => addressError(spec, ip)).find((reason) => reason !== null) ?? null

const nodeAddressError = (spec: ClusterSpec, addresses: readonly string[]): string | null => {
  const families = addresses.map(familyOf)
  if (new Set(families).size < families.length)
    return 'has two addresses of one IP family: give one address, or one IPv4 and one IPv6 address'
  return families.some((family) => ipFamiliesOf(spec).includes(family))
    ? firstError(spec, addresses)
    : `is IPv${families.join()}, but network.pods is IPv${ipFamiliesOf(spec).join()}`
}

const advertisedAddressError = (spec: ClusterSpec, addresses: readonly string[]): string | null => {
  const [primary = 4] = ipFamiliesOf(spec)
  return addresses.map(familyOf).join() === String(primary)
    ? firstError(spec, addresses)
    : `must be one IPv${primary} address, like the first range of network.services`
}

/** Rejects addresses under `nodes` that k3s can't use. The plan checks whether the hosts have them. */
const checkHostNetworks = (spec: ClusterSpec): readonly SpecIssue[] =>
  Object.entries(spec.nodes ?? {}).flatMap(([host, { address, options = {} }]) => {
    const fields: readonly (readonly [SpecPath, unknown, typeof firstError])[] = [
      [['address'], address, nodeAddressError],
      [['options', 'node-external-ip'], options['node-external-ip'], firstError],
      [['options', 'advertise-address'], options['advertise-address'], advertisedAddressError],
    ]
    return fields.flatMap(([path, value, errorOf]) => {
      const reason = value === undefined ? null : errorOf(spec, addressesIn(value))
      return reason === null ? [] : [{ path: ['nodes', host, ...path], value, reason }]
    })
  })

const RESERVED_NETWORKS: readonly (readonly [cidr: string, what: string])[] = [
  ['0.0.0.0/8', "isn't a network that hosts can use"],
  ['127.0.0.0/8', 'is loopback'],
  ['169.254.0.0/16', 'is link-local'],
  ['224.0.0.0/3', 'is multicast or reserved'],
  ['::/127', 'is loopback'],
  ['::ffff:0:0/96', 'is an IPv4-mapped IPv6 network'],
  ['fe80::/10', 'is link-local'],
  ['ff00::/8', 'is multicast'],
]

/** The longest usable prefixes. */
const LARGEST_PREFIX = {
  services: { 4: 28, 6: 124 },
  node: { 4: 32, 6: 128 },
  external: { 4: 32, 6: 128 },
} as const
/** The shortest usable prefixes. */
const SMALLEST_PREFIX = {
  services: { 4: 12, 6: 108 },
  node: { 4: 4, 6: 8 },
  external: { 4: 4, 6: 8 },
} as const

type Field = 'node' | 'external' | 'pods' | 'services'

type Limits = readonly [min: number, max: number]

const limitsOf = (spec: ClusterSpec, field: Field, { family }: Cidr): Limits => {
  if (field !== 'pods') return [SMALLEST_PREFIX[field][family], LARGEST_PREFIX[field][family]]
  // Kubernetes refuses to start if the range has room for more than 65,536 Nodes.
  const perNode = nodePrefixOf(spec, family)
  return [Math.max(0, perNode - 16), perNode]
}

const reasonFor = (text: string, cidr: Cidr, [min, max]: Limits): string | null => {
  const reserved = RESERVED_NETWORKS.find(([range]) => cidrStringsOverlap(range, text))
  if (reserved !== undefined) return reserved[1]
  if (cidr.base !== cidr.address) return "isn't the first address of its network: clear the host bits"
  if (cidr.prefix > max) return `is too small: it must be /${max} or larger`
  return cidr.prefix < min ? `is too large: it must be /${min} or smaller` : null
}

const checkOne = (spec: ClusterSpec, field: Field, text: string): readonly SpecIssue[] => {
  const cidr = parseCidr(text)
  if (cidr === null) return []
  const reason = reasonFor(text, cidr, limitsOf(spec, field, cidr))
  return reason === null ? [] : [{ path: ['network', field], value: text, reason }]
}

const familiesIn = (text: string | undefined): string => cidrsIn(text).map(familyOf).join()

const checkPairs = ({ network }: ClusterSpec): readonly SpecIssue[] =>
  (['node', 'pods', 'services'] as const)
    .filter((field) => ['4,4', '6,6'].includes(familiesIn(network[field])))
    .map((field) => ({
      path: ['network', field],
      value: network[field],
      reason: 'has two ranges of one IP family: give one range, or one IPv4 and one IPv6 range',
    }))

const otherFamilyIssue = (field: Field, text: string, { network }: ClusterSpec): SpecIssue => ({
  path: ['network', field],
  value: text,
  reason: `is IPv${familyOf(text)}, but network.pods is IPv${familyOf(network.pods)}; for nodes of IPv${familyOf(text)} set ${suggestNetworkRanges(familyOf(text))}`,
})

const checkServiceFamilies = (spec: ClusterSpec): readonly SpecIssue[] => {
  const { pods, services } = spec.network
  if (familiesIn(pods) === familiesIn(services)) return []
  const all = { pods: cidrsIn(pods), services: cidrsIn(services) }
  if (all.pods.length + all.services.length === 2) return [otherFamilyIssue('services', services, spec)]
  const [field, other] =
    all.pods.length < 2 ? (['pods', 'services'] as const) : (['services', 'pods'] as const)
  const wanted = all[other]
    .map(familyOf)
    .map(
      (family) =>
        all[field].find((cidr) => familyOf(cidr) === family) ?? DEFAULT_NETWORK_RANGES[family][field],
    )
  return [
    {
      path: ['network', field],
      value: spec.network[field],
      reason: `needs the IP families of network.${other}, in the same order: set it to [${wanted.join(', ')}]`,
    },
  ]
}

const checkFamilies = (spec: ClusterSpec): readonly SpecIssue[] => [
  ...checkServiceFamilies(spec),
  ...cidrsIn(spec.network.node)
    .filter((cidr) => !ipFamiliesOf(spec).includes(familyOf(cidr)))
    .map((cidr) => otherFamilyIssue('node', cidr, spec)),
]

const MUST_NOT_OVERLAP: readonly (readonly [field: Field, other: Field])[] = [
  ['services', 'pods'],
  ['pods', 'node'],
  ['services', 'node'],
  ['pods', 'external'],
  ['services', 'external'],
  ['external', 'node'],
]

/**
 * True if the IPv6 Service range lies inside the pod range, but not at its start. k3s's docs used to show
 * this layout, and many clusters still have it. The layout works because Kubernetes never assigns the Service
 * range to a Node.
 */
const isServiceRangeInPods = (services: string, pods: string): boolean => {
  const inner = parseCidr(services)
  const outer = parseCidr(pods)
  return inner?.family === 6 && outer !== null && inner.prefix > outer.prefix && inner.base > outer.base
}

const checkOverlaps = ({ network }: ClusterSpec): readonly SpecIssue[] =>
  MUST_NOT_OVERLAP.flatMap(([field, other]) =>
    cidrsIn(network[field]).flatMap((value) =>
      cidrsIn(network[other])
        .filter((taken) => cidrStringsOverlap(value, taken))
        .filter((taken) => other !== 'pods' || !isServiceRangeInPods(value, taken))
        .map((taken) => ({ path: ['network', field], value, reason: `overlaps network.${other} ${taken}` })),
    ),
  )

const checkBackendConflict = (spec: ClusterSpec): readonly SpecIssue[] =>
  (['options', 'serverOptions'] as const).flatMap((field) => {
    const value = spec[field]['flannel-backend']
    const { flannel } = spec.network
    return value === undefined || flannel === undefined || value === flannel
      ? []
      : [
          {
            path: [field, 'flannel-backend'],
            value,
            reason: `differs from network.flannel ${flannel}: remove it`,
          },
        ]
  })

/** Rejects network ranges that are unusable, overlap each other or don't match in their IP families. */
export const checkNetwork = (spec: ClusterSpec): readonly SpecIssue[] => {
  const pairs = checkPairs(spec)
  return [
    ...(['node', 'external', 'pods', 'services'] as const).flatMap((field) =>
      cidrsIn(spec.network[field]).flatMap((cidr) => checkOne(spec, field, cidr)),
    ),
    ...(pairs.length > 0 ? pairs : checkFamilies(spec)),
    ...checkBackendConflict(spec),
    ...checkOverlaps(spec),
    ...checkHostNetworks(spec),
  ]
}
