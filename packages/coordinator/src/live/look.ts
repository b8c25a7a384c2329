import type { Cluster, HostId, LiveCluster, LiveHost } from '@drover/protocol'
import type { Context } from '../context.ts'
import { showKnownCluster } from '../show/known-clusters.ts'
import { readPendingForecasts } from '../store/forecasts.ts'
import { liveCluster, livePlan } from './live-cluster.ts'
import { liveHost, type Part } from './live-host.ts'
import { partsOf, stepsAtWork } from './live-members.ts'

/** Clusters and hosts as they are now; an entry that wasn't made anew is the same object as the last time. */
export type Looked = { readonly clusters: readonly LiveCluster[]; readonly hosts: readonly LiveHost[] }

type OfCluster = {
  readonly shown: Cluster
  readonly entry: LiveCluster
  readonly parts: ReadonlyMap<HostId, Part>
}
type OfHost = { readonly sources: readonly unknown[]; readonly entry: LiveHost }

const lookAtClusters = async (
  context: Context,
  before: ReadonlyMap<string, OfCluster>,
): Promise<ReadonlyMap<string, OfCluster>> => {
  const { world } = context
  const plans = new Map<string, LiveCluster['pending']>()
  const pending = await readPendingForecasts(context.db)
  for (const [name, id] of pending) {
    const known = before.get(name)
    plans.set(name, known?.shown.pending === id ? known.entry.pending : await livePlan(context, id))
  }
  const [now, steps] = [context.now(), stepsAtWork(world)]
  return new Map(
    [...world.clusters].map(([name, row]) => {
      const [shown, known] = [
        showKnownCluster(world, row, { now, pending: pending.get(name) ?? null }),
        before.get(name),
      ]
      if (known?.shown === shown) return [name, known]
      const seen = { world, row, shown, now }
      return [
        name,
        { shown, entry: liveCluster(context, seen, plans.get(name) ?? null), parts: partsOf(seen, steps) },
      ]
    }),
  )
}

/**
 * Gives a way to look again and again. A look that isn't whole takes the clusters as they were, and costs
 * little.
 */
export const createLook = (context: Context): ((isWhole: boolean) => Promise<Looked>) => {
  const { world } = context
  let clusters: ReadonlyMap<string, OfCluster> = new Map()
  let parts: ReadonlyMap<HostId, Part> = new Map()
  let hosts: ReadonlyMap<HostId, OfHost> = new Map()
  return async (isWhole) => {
    if (isWhole) {
      clusters = await lookAtClusters(context, clusters)
      parts = new Map([...clusters.values()].flatMap((cluster) => [...cluster.parts]))
    }
    hosts = new Map(
      [...world.hosts].map(([id, row]) => {
        const [known, sources] = [hosts.get(id), [row, world.live.get(id), parts.get(id)]]
        const isSame = known?.sources.every((source, at) => source === sources[at]) === true
        return [id, isSame ? known : { sources, entry: liveHost(world, row, parts.get(id)) }]
      }),
    )
    return {
      clusters: [...clusters.values()].map(({ entry }) => entry),
      hosts: [...hosts.values()].map(({ entry }) => entry),
    }
  }
}
