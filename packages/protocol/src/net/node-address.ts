import { parseAddress } from './cidr.ts'

type Candidate = { readonly ip: string; readonly dynamic: boolean }

const valueOf = ({ ip }: Candidate): bigint => parseAddress(ip)?.value ?? 0n

/**
 * Sorts the addresses that a Node could have, best first. The source address of the default route is known to
 * reach other machines, whereas a second address may be private to its provider, like DigitalOcean's anchor
 * address. Then come static addresses, and then lower ones, so that the choice is stable.
 */
export const sortNodeAddresses = <T extends Candidate>(
  addresses: readonly T[],
  routeSource: string | undefined,
): readonly T[] =>
  addresses.toSorted(
    (a, b) =>
      Number(b.ip === routeSource) - Number(a.ip === routeSource) ||
      Number(a.dynamic) - Number(b.dynamic) ||
      (valueOf(a) < valueOf(b) ? -1 : 1),
  )
