import type { FleetState } from './fleet-state.ts'

/** Returns a host's display name, or its id if the host has been removed. */
export const hostNameOf = (state: FleetState, id: string): string => state.hosts.get(id as never)?.name ?? id
