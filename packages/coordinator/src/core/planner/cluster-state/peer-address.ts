import type { HostId, ResolvedConfig } from '@drover/protocol'
import { familyOf } from '@drover/protocol/spec'

/** Returns a member's external address in the IP family of `like`, if it has one. */
export const externalAddressOf = (
  { node, external }: ResolvedConfig,
  id: HostId,
  like: string,
): string | undefined =>
  [...(node[id]?.externalIps ?? []), external?.[id]?.ip].find(
    (ip) => ip !== undefined && familyOf(ip) === familyOf(like),
  )

/** True if two members share no node network, and reach each other only at their external addresses. */
export const areApart = ({ node }: ResolvedConfig, one: HostId, other: HostId): boolean =>
  node[one]?.remote === true || node[other]?.remote === true
