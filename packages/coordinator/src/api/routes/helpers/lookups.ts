import { DroverError, type PlanResponse } from '@drover/protocol'
import type { ApiTokenRow, Principal } from '../../../store/auth/api-tokens.ts'
import type { Context } from '../../../fleet/context.ts'
import type { StoredPlan } from '../../../clusters/plans/create-plan.ts'
import { planView } from '../../../clusters/plans/plan-view.ts'
import type { ClusterRow } from '../../../store/clusters.ts'

type Deps = Pick<Context, 'state'>

/** Returns the cluster with the given name, or throws resource.unknown. */
export const requireCluster = (context: Deps, name: string): ClusterRow => {
  const cluster = context.state.clusters.get(name)
  if (cluster === undefined) throw new DroverError('resource.unknown', `there is no cluster called ${name}`)
  return cluster
}

/** Builds the API response for a plan that was just created. */
export const newPlanResponse = (context: Deps, stored: StoredPlan): PlanResponse =>
  planView(context.state, stored.row, { content: stored.plan, run: null })

export const ownToken = ({ token }: Principal): ApiTokenRow => {
  if (token === null) throw new DroverError('auth.missing', 'this needs an API token')
  return token
}
