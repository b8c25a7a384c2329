import { type Cidr, cidrStringsOverlap, parseCidr } from '../../net/cidr.ts'
import { suggestNetworkRanges } from '../../net/default-ranges.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

const RESERVED: readonly (readonly [cidr: string, what: string])[] = [
  ['0.0.0.0/8', "isn't a network that hosts can use"],
  ['127.0.0.0/8', 'is loopback'],
  ['169.254.0.0/16', 'is link-local'],
  ['224.0.0.0/3', 'is multicast or reserved'],
  ['::/127', 'is loopback'],
  ['::ffff:0:0/96', 'is an IPv4-mapped IPv6 network'],
  ['fe80::/10', 'is link-local'],
  ['ff00::/8', 'is multicast'],
]

/**
 * The longest usable prefixes. k3s gives each node a /24 (IPv6: /64) for pods, and services need a range of
 * their own.
 */
const LARGEST_PREFIX = {
  pods: { 4: 24, 6: 64 },
  services: { 4: 28, 6: 124 },
  node: { 4: 32, 6: 128 },
  external: { 4: 32, 6: 128 },
} as const
/**
 * The shortest usable prefixes. Kubernetes refuses to start if the pod CIDR has room for more than 65,536
 * nodes.
 */
const SMALLEST_PREFIX = {
  pods: { 4: 8, 6: 48 },
  services: { 4: 12, 6: 108 },
  node: { 4: 4, 6: 8 },
  external: { 4: 4, 6: 8 },
} as const

type Field = 'node' | 'external' | 'pods' | 'services'

const reasonFor = (field: Field, text: string, cidr: Cidr): string | null => {
  const reserved = RESERVED.find(([range]) => cidrStringsOverlap(range, text))
  if (reserved !== undefined) return reserved[1]
  if (cidr.base !== cidr.address) return "isn't the first address of its network: clear the host bits"
  const [min, max] = [SMALLEST_PREFIX[field][cidr.family], LARGEST_PREFIX[field][cidr.family]]
  if (cidr.prefix > max) return `is too small: it must be /${max} or larger`
  return cidr.prefix < min ? `is too large: it must be /${min} or smaller` : null
}

const checkOne = (field: Field, text: string): readonly SpecIssue[] => {
  const cidr = parseCidr(text)
  if (cidr === null) return []
  const reason = reasonFor(field, text, cidr)
  return reason === null ? [] : [{ path: ['network', field], value: text, reason }]
}

const checkFamilies = (spec: ClusterSpec): readonly SpecIssue[] => {
  const { pods, services, node } = spec.network
  const family = parseCidr(pods)?.family
  const others = [
    ['services', services],
    ['node', node ?? ''],
  ] as const
  return others.flatMap(([field, text]) => {
    const cidr = parseCidr(text)
    if (cidr === null || cidr.family === family) return []
    return [
      {
        path: ['network', field],
        value: text,
        reason: `is IPv${cidr.family}, but network.pods is IPv${family}; for nodes of IPv${cidr.family} set ${suggestNetworkRanges(cidr.family)}`,
      },
    ]
  })
}

const checkBackendConflict = (spec: ClusterSpec): readonly SpecIssue[] =>
  (['options', 'serverOptions'] as const).flatMap((field) => {
    const [value, { flannel }] = [spec[field]['flannel-backend'], spec.network]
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

/** Rejects network ranges that are unusable, overlap each other or mix IP families. */
export const checkNetwork = (spec: ClusterSpec): readonly SpecIssue[] => {
  const { pods, services, node = '', external = '' } = spec.network
  const issues: SpecIssue[] = [
    ...checkOne('node', node),
    ...checkOne('external', external),
    ...checkOne('pods', pods),
    ...checkOne('services', services),
    ...checkFamilies(spec),
    ...checkBackendConflict(spec),
  ]
  if (cidrStringsOverlap(pods, services))
    issues.push({ path: ['network', 'services'], value: services, reason: `overlaps network.pods ${pods}` })
  const inner = [
    ['pods', pods],
    ['services', services],
  ] as const
  const pairs = [
    ...inner.map((one) => [...one, 'node', node] as const),
    ...inner.map((one) => [...one, 'external', external] as const),
    ['external', external, 'node', node] as const,
  ]
  for (const [field, text, other, taken] of pairs) {
    if (cidrStringsOverlap(text, taken))
      issues.push({ path: ['network', field], value: text, reason: `overlaps network.${other} ${taken}` })
  }
  return issues
}
