import {
  canonicalJson,
  type Finding,
  type Json,
  type RequestKind,
  type RequestParams,
} from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, PlanningDeps } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RequestRow } from '../../store/requests.ts'
import { openRequests } from '../../fleet/state/fleet-state.ts'
import { createRequestPlan, type StoredPlan } from '../plans/create-plan.ts'
import { newRequest } from './requests.ts'

type Deps = CommitDeps & PlanningDeps

/**
 * A one-time operation to plan, who requested it, and the findings to add to its plan. Set `hosts` to `all`
 * if the operation adds a host to the cluster.
 */
export type RequestToPlan<K extends RequestKind> = {
  readonly kind: K
  readonly params: RequestParams<K>
  readonly by: string
  readonly findings?: readonly Finding[]
  readonly hosts?: 'all' | 'members'
  readonly isDryRun?: boolean
}

/** Stores a request and creates its plan. An identical open request is reused. */
export const storeAndPlanRequest = async <K extends RequestKind>(
  context: Deps,
  cluster: ClusterRow,
  { kind, params, by, findings = [], hosts = 'members', isDryRun = false }: RequestToPlan<K>,
): Promise<StoredPlan> => {
  const isSame = (row: RequestRow): boolean =>
    row.kind === kind && canonicalJson(row.params as Json) === canonicalJson(params as Json)
  const row =
    openRequests(context.state, cluster.name).find(isSame) ??
    newRequest(kind, cluster, { params, by, now: context.now() })
  if (!context.state.requests.has(row.id)) await commit(context, { requests: [row] })
  return createRequestPlan(context, {
    cluster,
    requests: [row],
    by,
    findings,
    hosts,
    isDryRun,
  })
}
