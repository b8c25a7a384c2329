import { isDeepStrictEqual } from 'node:util'
import type { Overview, OverviewChange } from '@drover/protocol'
import type { OverviewEntries } from './read-entries.ts'

type Named = { readonly name: string }

const diffByName = <T extends Named>(before: readonly T[], after: readonly T[]) => {
  if (before === after) return { changed: [], gone: [] }
  if (before.length === after.length && after.every(({ name }, at) => name === before[at]?.name))
    return {
      changed: after.filter((one, at) => one !== before[at] && !isDeepStrictEqual(one, before[at])),
      gone: [],
    }
  const left = new Map(before.map((one) => [one.name, one]))
  const changed = after.filter((one) => {
    const known = left.get(one.name)
    left.delete(one.name)
    return known !== one && !isDeepStrictEqual(known, one)
  })
  return { changed, gone: [...left.keys()] }
}

/** Returns the changed and removed entries between two overview refreshes, or null if nothing changed. */
export const diffOverview = (
  before: OverviewEntries,
  after: OverviewEntries,
): Pick<OverviewChange, 'clusters' | 'hosts' | 'gone'> | null => {
  const clusters = diffByName(before.clusters, after.clusters)
  const hosts = diffByName(before.hosts, after.hosts)
  const gone = clusters.gone.length + hosts.gone.length
  if (clusters.changed.length + hosts.changed.length + gone === 0) return null
  return {
    ...(clusters.changed.length === 0 ? {} : { clusters: clusters.changed }),
    ...(hosts.changed.length === 0 ? {} : { hosts: hosts.changed }),
    ...(gone === 0 ? {} : { gone: { clusters: clusters.gone, hosts: hosts.gone } }),
  }
}

/** Returns the clusters that lose a host in a change. */
export const clustersLosingHosts = (
  before: OverviewEntries,
  { hosts = [], gone }: Pick<OverviewChange, 'hosts' | 'gone'>,
): ReadonlySet<string> => {
  const now = new Map([
    ...hosts.map(({ name, cluster }) => [name, cluster] as const),
    ...(gone?.hosts ?? []).map((name) => [name, null] as const),
  ])
  return new Set(
    before.hosts
      .filter(({ name, cluster }) => now.has(name) && now.get(name) !== cluster)
      .flatMap(({ cluster }) => cluster ?? []),
  )
}

/** Filters the overview to what a cluster-scoped token may see. */
export const overviewForCluster = (overview: Overview, cluster: string): Overview => ({
  ...overview,
  clusters: overview.clusters.filter(({ name }) => name === cluster),
  hosts: overview.hosts.filter((host) => host.cluster === cluster),
})
