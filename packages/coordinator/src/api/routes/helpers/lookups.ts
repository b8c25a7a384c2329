import { DroverError, type PlanResponse } from '@drover/protocol'
import type { ApiTokenRow, Principal } from '../../../store/auth/api-tokens.ts'
import type { Context } from '../../../fleet/context.ts'
import type { StoredPlan } from '../../../clusters/plans/create-plan.ts'
import { planView } from '../../../clusters/plans/plan-view.ts'
import { createAdviser } from '../../../health/advice.ts'
import type { ClusterRow } from '../../../store/clusters.ts'
import { withAges } from '../../../core/planner/ages.ts'

type Deps = Pick<Context, 'state'>

/** Returns the cluster with the given name, or throws resource.unknown. */
export const requireCluster = (context: Deps, name: string): ClusterRow => {
  const cluster = context.state.clusters.get(name)
  if (cluster === undefined) throw new DroverError('resource.unknown', `there is no cluster called ${name}`)
  return cluster
}

/** Builds the API response for a plan, and tries the remedies of its findings. */
export const planResponse = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  { row, plan }: StoredPlan,
  run: string | null = null,
): PlanResponse => {
  const cluster = state.clusters.get(row.cluster)
  const adviser = cluster && createAdviser(state, cluster, now())
  const findings = plan.findings.map((one) => ({
    ...one,
    said: withAges(adviser?.advise(one.said) ?? one.said, now()),
  }))
  return planView(state, row, { content: { ...plan, findings }, run, now: now() })
}

export const ownToken = ({ token }: Principal): ApiTokenRow => {
  if (token === null) throw new DroverError('auth.missing', 'this needs an API token')
  return token
}
