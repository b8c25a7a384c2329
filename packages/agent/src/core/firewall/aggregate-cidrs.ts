import { parseCidr, formatIpAddress } from '@drover/protocol'

const BITS = { 4: 32, 6: 128 } as const

const aggregateFamily = (cidrs: readonly string[], family: 4 | 6, max: number): readonly string[] => {
  const own = cidrs.flatMap((text) => parseCidr(text) ?? []).filter((cidr) => cidr.family === family)
  const truncateTo = (longest: number): ReadonlySet<string> =>
    new Set(
      own.map(({ base, prefix }) => {
        const hostBits = BigInt(BITS[family] - Math.min(prefix, longest))
        return `${formatIpAddress(family, (base >> hostBits) << hostBits)}/${String(Math.min(prefix, longest))}`
      }),
    )
  let longest: number = BITS[family]
  while (truncateTo(longest).size > max) longest -= 4
  return [...truncateTo(longest)].toSorted()
}

/**
 * Aggregates networks into at most `max` covering CIDRs per address family, leaving them unchanged if they
 * already fit. Single addresses are accepted with or without a prefix length and returned without one.
 */
export const aggregateCidrs = (networks: readonly string[], max: number): readonly string[] => {
  const cidrs = networks.map((text) =>
    text.includes('/') ? text : `${text}/${text.includes(':') ? '128' : '32'}`,
  )
  return ([4, 6] as const).flatMap((family) =>
    aggregateFamily(cidrs, family, max).map((text) => text.replace(`/${String(BITS[family])}`, '')),
  )
}
