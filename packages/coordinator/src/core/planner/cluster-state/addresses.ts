import { FALLBACK_ROUTE, type HostId, type PlannerInput, type ResolvedConfig } from '@drover/protocol'
import { familyOf, hostSettingsOf, ipFamiliesOf, k3sOptionsFor } from '@drover/protocol/spec'
import { apiUrl } from '../../api-url.ts'
import { hostNameOf } from './names.ts'

type Input = Pick<PlannerInput, 'spec' | 'view'> & {
  readonly resolved: Pick<ResolvedConfig, 'roles' | 'node' | 'apiEndpoint' | 'standalone'>
}

/** Returns the internal address of a member's Node. */
export const internalAddressOf = (
  { node, standalone }: Pick<ResolvedConfig, 'node' | 'standalone'>,
  id: HostId,
): string | undefined => (standalone === true ? FALLBACK_ROUTE.ip : node[id]?.ip)

/** Kubernetes requires an advertised address of the primary IP family. */
const ofPrimaryFamily = ({ spec }: Input, addresses: readonly (string | undefined)[]): string | undefined =>
  addresses.find((ip) => ip !== undefined && familyOf(ip) === ipFamiliesOf(spec)[0])

/**
 * Returns the address that a server advertises to agents and pods. As in k3s, an external address is
 * preferred to the node address.
 */
export const advertisedAddressOf = (input: Input, id: HostId): string => {
  const own = k3sOptionsFor(input.spec, 'server', hostNameOf(input, id))['advertise-address']
  if (typeof own === 'string') return own
  if (input.resolved.standalone === true) return FALLBACK_ROUTE.ip
  const { ip = '', secondIp, externalIps = [] } = input.resolved.node[id] ?? {}
  return ofPrimaryFamily(input, [...externalIps, ip, secondIp]) ?? ip
}

/** Returns the URL that the spec makes an agent join through, if any. */
export const specJoinUrlOf = (input: Input, id: HostId): string | undefined =>
  input.resolved.roles[id] === 'server'
    ? undefined
    : (hostSettingsOf(input.spec, hostNameOf(input, id)).joinUrl ?? input.spec.network.joinUrl)

/** Returns the URL at which a host reaches a server. */
export const serverUrlFor = (input: Input, id: HostId, server: HostId): string => {
  const { node, roles, apiEndpoint } = input.resolved
  const { ip = apiEndpoint, externalIps = [] } = node[server] ?? {}
  if (node[id]?.remote !== true || roles[id] === 'server') return apiUrl(ip)
  return apiUrl(ofPrimaryFamily(input, externalIps) ?? externalIps[0] ?? input.spec.apiEndpoint ?? ip)
}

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
