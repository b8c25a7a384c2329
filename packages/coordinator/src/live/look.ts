import type { Cluster, HostId, LiveCluster, LiveHost } from '@drover/protocol'
import type { Context } from '../context.ts'
import { showKnownCluster } from '../show/known-clusters.ts'
import { readPendingForecasts } from '../store/forecasts.ts'
import { createHostEntries } from './host-entries.ts'
import { liveCluster, livePlan } from './live-cluster.ts'
import type { Part } from './live-host.ts'
import { partsOf, stepsAtWork } from './live-members.ts'

/** The current cluster and host entries. An entry that wasn't rebuilt is the same object as last time. */
export type Looked = { readonly clusters: readonly LiveCluster[]; readonly hosts: readonly LiveHost[] }

type OfCluster = {
  readonly shown: Cluster
  readonly entry: LiveCluster
  readonly parts: ReadonlyMap<HostId, Part>
}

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
  const entries = [...world.clusters].map(async ([name, row]): Promise<readonly [string, OfCluster]> => {
    const shown = showKnownCluster(world, row, { now, pending: pending.get(name) ?? null })
    const known = before.get(name)
    if (known?.shown === shown) return [name, known]
    const seen = { world, row, shown, now }
    const parts = partsOf(seen, steps)
    return [name, { shown, parts, entry: await liveCluster(context, seen, plans.get(name) ?? null) }]
  })
  return new Map(await Promise.all(entries))
}

/**
 * Returns a function that refreshes the overview's entries. Refreshing `only` some hosts reuses the cluster
 * entries and is cheap.
 */
export const createLook = (context: Context): ((only?: ReadonlySet<HostId>) => Promise<Looked>) => {
  const hostsWith = createHostEntries(context.world)
  let clusters: ReadonlyMap<string, OfCluster> = new Map()
  let parts: ReadonlyMap<HostId, Part> = new Map()
  let entries: readonly LiveCluster[] = []
  return async (only) => {
    if (only === undefined) {
      clusters = await lookAtClusters(context, clusters)
      parts = new Map([...clusters.values()].flatMap((one) => [...one.parts]))
      entries = [...clusters.values()].map(({ entry }) => entry)
    }
    return { clusters: entries, hosts: hostsWith(parts, only) }
  }
}
