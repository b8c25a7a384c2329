import { parseCidr, renderAddress } from '@drover/protocol'

const BITS = { 4: 32, 6: 128 } as const

const coverFamily = (cidrs: readonly string[], family: 4 | 6, most: number): readonly string[] => {
  const own = cidrs.flatMap((text) => parseCidr(text) ?? []).filter((cidr) => cidr.family === family)
  const cutTo = (longest: number): ReadonlySet<string> =>
    new Set(
      own.map(({ base, prefix }) => {
        const spare = BigInt(BITS[family] - Math.min(prefix, longest))
        return `${renderAddress(family, (base >> spare) << spare)}/${String(Math.min(prefix, longest))}`
      }),
    )
  let longest: number = BITS[family]
  while (cutTo(longest).size > most) longest -= 4
  return [...cutTo(longest)].toSorted()
}

/**
 * Aggregates networks into at most `max` covering CIDRs per address family, leaving them unchanged if they
 * already fit. Single addresses are accepted with or without a prefix length and returned without one.
 */
export const cover = (networks: readonly string[], most: number): readonly string[] => {
  const cidrs = networks.map((text) =>
    text.includes('/') ? text : `${text}/${text.includes(':') ? '128' : '32'}`,
  )
  return ([4, 6] as const).flatMap((family) =>
    coverFamily(cidrs, family, most).map((text) => text.replace(`/${String(BITS[family])}`, '')),
  )
}
