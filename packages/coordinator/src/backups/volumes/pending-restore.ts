import type { HostId, PlannerInput } from '@drover/protocol'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { volumesOf } from './volume-state.ts'
import { hostOfClaim } from './volume-status.ts'

type Config = Pick<PlannerInput, 'spec' | 'resolved'>

/** A recovered coordinator may know only the backups, because it can't read the claims before the API is up. */
const hasVolumeToRestore = (state: FleetState, { spec, resolved }: Config): boolean => {
  const row = state.clusters.get(spec.cluster)
  if (row === undefined) return false
  const { claims, backups } = volumesOf(state, row)
  const isGone = (host: HostId | undefined): boolean =>
    host === undefined || resolved.roles[host] === undefined || resolved.lost?.[host] !== undefined
  return [...(backups ?? [])].some(([name, [newest]]) => {
    if (newest === undefined) return false
    if (claims === null) return isGone(newest.host)
    const claim = claims.get(name)
    if (!claim?.volume?.local) return false
    return isGone(claim.volume.name === newest.volume ? newest.host : hostOfClaim(state, row, claim)?.id)
  })
}

/** Tells the planner if add-ons may depend on a volume whose host this config has lost. */
export const pendingVolumeRestoreOf = (
  state: FleetState,
  config: Config,
): Pick<PlannerInput, 'awaitsVolumeRestore'> =>
  config.spec.addons !== undefined && hasVolumeToRestore(state, config) ? { awaitsVolumeRestore: true } : {}
