import { DroverError } from '@drover/protocol'
import { type FleetState, hostByName } from './state/fleet-state.ts'
import type { HostRow } from '../store/hosts.ts'

/** Returns the host with the given name, or throws resource.unknown. */
export const requireHost = (state: FleetState, name: string): HostRow => {
  const host = hostByName(state, name)
  if (host === null) throw new DroverError('resource.unknown', `there is no host called ${name}`)
  return host
}
