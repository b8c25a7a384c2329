import { Capability, type HostResponse } from '@drover/protocol'
import type { HostRow } from '../../store/hosts.ts'

/** A host's pending reboot and last OS update. Empty if its Drover agent doesn't report them. */
export const osUpdatesView = ({
  facts,
  capability,
}: HostRow): Pick<HostResponse, 'rebootPending' | 'osUpdates'> => {
  if (facts === null || capability < Capability.osUpdates) return {}
  const { rebootPending, osUpdates } = facts.value.facts
  return rebootPending === undefined ? { osUpdates } : { rebootPending, osUpdates }
}
