import {
  canonicalJson,
  type Finding,
  type Json,
  type RequestKind,
  type RequestParams,
} from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RequestRow } from '../store/requests.ts'
import { openRequests } from '../world/world.ts'
import { forecastRequest, type StoredForecast } from './make-forecast.ts'
import { newRequest } from './requests.ts'

/** A request, its author and the findings to add to its plan. `hosts` is as in RequestPlanOptions. */
export type Asked<K extends RequestKind> = {
  readonly kind: K
  readonly params: RequestParams<K>
  readonly by: string
  readonly findings?: readonly Finding[]
  readonly hosts?: 'all' | 'members'
}

/** Stores a request and creates its plan. An identical open request is reused. */
export const predictRequest = async <K extends RequestKind>(
  context: Context,
  cluster: ClusterRow,
  { kind, params, by, findings = [], hosts = 'members' }: Asked<K>,
): Promise<StoredForecast> => {
  const same = (row: RequestRow): boolean =>
    row.kind === kind && canonicalJson(row.params as Json) === canonicalJson(params as Json)
  const row =
    openRequests(context.world, cluster.name).find(same) ??
    newRequest(kind, cluster, { params, by, now: context.now() })
  if (!context.world.requests.has(row.id)) await commit(context, { requests: [row] })
  return forecastRequest(context, {
    cluster,
    requests: [row],
    by,
    findings,
    hosts,
  })
}
