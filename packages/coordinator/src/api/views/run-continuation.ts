import type { RunResponse } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { volumeRestoreRequestOf } from '../../core/planner/restore/restore-volumes.ts'
import { continuationNow } from '../../fleet/state/holds.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { mayContinue, openRequests } from '../../fleet/state/queries.ts'
import { createAdviser } from '../../health/advice.ts'
import type { RunRow } from '../../store/runs.ts'

const outdatedMoveOf = (state: FleetState, { cluster, orders }: RunResponse) => {
  if (!orders.some(({ code }) => code === 'volume.outdated')) return undefined
  const request = volumeRestoreRequestOf({ requests: openRequests(state, cluster) })
  const { volumes = [] } = request?.params ?? state.clusters.get(cluster)?.resolved.evacuation?.moves ?? {}
  const [first] = volumes
  return (
    first && { claims: volumes.map(({ claim }) => claimNameOf(claim)), host: hostNameOf(state, first.host) }
  )
}

/** Says how a run continues, if it has stopped and still can. */
export const continuationView = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  run: RunRow,
  view: RunResponse,
): Partial<Pick<RunResponse, 'said' | 'continueWith'>> => {
  const cluster = state.clusters.get(run.cluster)
  if (view.said === null || cluster === undefined || !mayContinue(state, run)) return {}
  const remedy = continuationNow(state, run, outdatedMoveOf(state, view))
  const { advise, format } = createAdviser(state, cluster, now())
  return { said: advise(view.said), continueWith: format(remedy) }
}
