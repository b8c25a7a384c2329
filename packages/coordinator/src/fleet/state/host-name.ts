import { DroverError, type ResolvedConfig } from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'
import { hostByName, memberHostsOf } from './queries.ts'
import type { HostRow } from '../../store/hosts.ts'

/** Returns a host's display name, or its id if the host has been removed. */
export const hostNameOf = (state: FleetState, id: string): string => state.hosts.get(id as never)?.name ?? id

/** Returns the name of a member's Node. */
export const nodeNameOfHost = (
  { node }: Pick<ResolvedConfig, 'node'>,
  { id, name }: Pick<HostRow, 'id' | 'name'>,
): string => node[id]?.name ?? name

/** Returns the member whose Node has this name. That is usually the host's own, which saves a search. */
export const hostOfNode = (
  state: FleetState,
  { resolved }: { readonly resolved: ResolvedConfig },
  node: string | undefined,
): HostRow | undefined => {
  if (node === undefined) return undefined
  const hasNode = (host: HostRow): boolean =>
    Object.hasOwn(resolved.roles, host.id) && nodeNameOfHost(resolved, host) === node
  const named = hostByName(state, node)
  return named !== null && hasNode(named) ? named : memberHostsOf(state, resolved.roles).find(hasNode)
}

/** The name under which a removed host is stored, so that its own name is free again. */
export const removedHostName = ({ id, name }: Pick<HostRow, 'id' | 'name'>): string =>
  `${name.slice(0, 40)}-gone-${id.slice(2, 10)}`

/** Returns the host with the given name, or throws resource.unknown. */
export const requireHost = (state: FleetState, name: string): HostRow => {
  const host = hostByName(state, name)
  if (host === null) throw new DroverError('resource.unknown', `there is no host called ${name}`)
  return host
}
