import { DroverError, type HostsQuery } from '@drover/protocol'
import { LABEL_SELECTOR_SYNTAX, parseLabelSelector } from '@drover/protocol/summary'
import { isTrue } from '../../../core/health/verdict.ts'
import { clusterOfHost, isHostOnline, memberHostsOf } from '../../../fleet/state/queries.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { type OverviewDeps, type OverviewFeed, overviewFeedOf } from '../../../health/overview/feed.ts'
import type { HostRow } from '../../../store/hosts.ts'
import { namesIn } from '../../responses/list-page.ts'

const candidatesOf = (
  state: FleetState,
  query: HostsQuery,
  cluster: string | undefined,
): readonly HostRow[] =>
  namesIn(query)?.flatMap((name) => state.hosts.where('name', name)) ??
  (cluster === undefined
    ? [...state.hosts.values()]
    : memberHostsOf(state, state.clusters.get(cluster)?.resolved.roles ?? {}))

/** Returns the hosts that match all filters but `health`, among those of the token's cluster (`scope`). */
export const filterHosts = (
  state: FleetState,
  query: HostsQuery,
  scope: string | null,
): readonly HostRow[] => {
  const selector = query.selector === undefined ? undefined : parseLabelSelector(query.selector)
  if (selector !== undefined && 'invalid' in selector)
    throw new DroverError(
      'request.invalid',
      `${JSON.stringify(selector.invalid)} isn't a label selector: use ${LABEL_SELECTOR_SYNTAX}`,
    )
  const clusters = [scope ?? [], query.cluster ?? []].flat()
  return candidatesOf(state, query, clusters[0]).filter(
    ({ id, labels }) =>
      clusters.every((name) => clusterOfHost(state, id)?.name === name) &&
      (selector?.matches(labels) ?? true),
  )
}

/** Returns a lookup of the clusters' health, which is refreshed only if the query filters by it. */
export const healthLookupFor = async (
  context: OverviewDeps,
  { health }: HostsQuery,
): Promise<OverviewFeed['healthOf']> => {
  const feed = overviewFeedOf(context)
  if (health !== undefined) await feed.latest()
  return feed.healthOf
}

export const createHostHealthTest =
  (state: FleetState, healthOf: OverviewFeed['healthOf']): ((host: HostRow) => boolean) =>
  (host) => {
    const cluster = clusterOfHost(state, host.id)
    if (cluster === null) return host.state === 'active' && isHostOnline(state, host)
    const verdicts = healthOf(cluster.name)?.hosts.find(({ member }) => member.id === host.id)?.verdicts
    return verdicts !== undefined && Object.values(verdicts).every(isTrue)
  }
