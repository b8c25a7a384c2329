import { formatMessage, remedyFor, type Time } from '@drover/protocol'
import { type ApplicationProblem, type ClusterWorkloads, nameOfProblem } from '@drover/protocol/health'
import { describeProblem, isExcluded } from '../core/health/application-problems.ts'
import { defineFeatureState, deleteKey } from '../fleet/state/feature-state.ts'
import type { Context } from '../fleet/context.ts'
import { type Inspected, inspectTwoServers } from '../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { reportedProblemsOf } from '../fleet/state/application-problems.ts'

type Item = ClusterWorkloads['items'][number]

/** Each listing starts a process on a server, so viewers share it. */
const CACHE_MS = 5_000

const listingsOf = defineFeatureState(
  () => new Map<string, { readonly at: Time; readonly listing: Promise<Inspected<'workloads'>> }>(),
  { onClusterDeleted: deleteKey },
)

const readListing = (context: Context, cluster: ClusterRow): Promise<Inspected<'workloads'>> => {
  const listings = listingsOf(context.state)
  for (const [name, { at }] of listings) if (context.now() - at >= CACHE_MS) listings.delete(name)
  const entry = listings.getOrInsertComputed(cluster.name, () => ({
    at: context.now(),
    listing: inspectTwoServers(context, cluster, { topic: 'workloads', params: {} }),
  }))
  return entry.listing
}

const problemItemOf = (cluster: string, problem: ApplicationProblem, state = 'unknown'): Item => {
  const { kind, namespace, name, reason } = problem
  const message = describeProblem(cluster, problem)
  const texts = { problem: formatMessage(message), nextStep: remedyFor(message) }
  return { kind, namespace, name, state, isComplete: false, isExempt: false, reason, ...texts }
}

/** Lists a cluster's workloads and volumes, with those that have a lasting problem first. */
export const listWorkloads = async (context: Context, cluster: ClusterRow): Promise<ClusterWorkloads> => {
  const { report, error } = await readListing(context, cluster)
  const { items = [], omitted = 0 } = report ?? {}
  const listed = new Map(items.map((item) => [nameOfProblem(item), item]))
  const problems = reportedProblemsOf(context.state, cluster)
    .filter(({ isLasting }) => isLasting)
    .map((problem) => problemItemOf(cluster.name, problem, listed.get(nameOfProblem(problem))?.state))
  for (const problem of problems) listed.delete(nameOfProblem(problem))
  const others = [...listed.values()].map((item): Item => ({
    ...item,
    isExempt: item.isExempt || isExcluded(cluster.spec, item),
    reason: null,
    problem: null,
    nextStep: null,
  }))
  return { cluster: cluster.name, items: [...problems, ...others], omitted, error }
}
