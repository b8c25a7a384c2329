import { DroverError, type ResolvedConfig } from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'
import { hostByName } from './queries.ts'
import type { HostRow } from '../../store/hosts.ts'

/** Returns a host's display name, or its id if the host has been removed. */
export const hostNameOf = (state: FleetState, id: string): string => state.hosts.get(id as never)?.name ?? id

/** Returns the name of a member's Node. */
export const nodeNameOfHost = (
  { node }: Pick<ResolvedConfig, 'node'>,
  { id, name }: Pick<HostRow, 'id' | 'name'>,
): string => node[id]?.name ?? name

/** The name under which a removed host is stored, so that its own name is free again. */
export const removedHostName = ({ id, name }: Pick<HostRow, 'id' | 'name'>): string =>
  `${name.slice(0, 40)}-gone-${id.slice(2, 10)}`

/** Returns the host with the given name, or throws resource.unknown. */
export const requireHost = (state: FleetState, name: string): HostRow => {
  const host = hostByName(state, name)
  if (host === null) throw new DroverError('resource.unknown', `there is no host called ${name}`)
  return host
}
