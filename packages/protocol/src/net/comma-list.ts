import { type Cidr, parseCidr } from './cidr.ts'

/** Splits a value that k3s writes with commas, such as the two ranges of a dual-stack cluster. */
export const splitCommaList = (text: string): string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')

/** The IP family of an address or CIDR. */
export const familyOf = (text: string): Cidr['family'] => (text.includes(':') ? 6 : 4)

/** The CIDRs in a comma-separated list. An interface name has none. */
export const cidrsIn = (text: string | undefined): string[] =>
  splitCommaList(text ?? '').filter((item) => parseCidr(item) !== null)
