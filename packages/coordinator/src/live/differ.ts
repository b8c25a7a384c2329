import { isDeepStrictEqual } from 'node:util'
import type { Live, LiveChange } from '@drover/protocol'
import type { Looked } from './look.ts'

type Named = { readonly name: string }

const between = <T extends Named>(before: readonly T[], after: readonly T[]) => {
  if (before === after) return { changed: [], gone: [] }
  const left = new Map(before.map((one) => [one.name, one]))
  const changed = after.filter((one) => {
    const known = left.get(one.name)
    left.delete(one.name)
    return known !== one && !isDeepStrictEqual(known, one)
  })
  return { changed, gone: [...left.keys()] }
}

/** Returns the changed and removed entries between two overview refreshes, or null if nothing changed. */
export const differ = (
  before: Looked,
  after: Looked,
): Pick<LiveChange, 'clusters' | 'hosts' | 'gone'> | null => {
  const [clusters, hosts] = [between(before.clusters, after.clusters), between(before.hosts, after.hosts)]
  const gone = clusters.gone.length + hosts.gone.length
  if (clusters.changed.length + hosts.changed.length + gone === 0) return null
  return {
    ...(clusters.changed.length === 0 ? {} : { clusters: clusters.changed }),
    ...(hosts.changed.length === 0 ? {} : { hosts: hosts.changed }),
    ...(gone === 0 ? {} : { gone: { clusters: clusters.gone, hosts: hosts.gone } }),
  }
}

/** Returns the clusters that lose a host in a change. */
export const leftIn = (
  before: Looked,
  { hosts = [], gone }: Pick<LiveChange, 'hosts' | 'gone'>,
): ReadonlySet<string> => {
  const now = new Map([
    ...hosts.map(({ name, cluster }) => [name, cluster] as const),
    ...(gone?.hosts ?? []).map((name) => [name, null] as const),
  ])
  return new Set(
    before.hosts.flatMap(({ name, cluster }) =>
      cluster !== null && now.has(name) && now.get(name) !== cluster ? [cluster] : [],
    ),
  )
}

/** Filters the overview to what a cluster-scoped token may see. */
export const liveWithin = (live: Live, cluster: string): Live => ({
  ...live,
  clusters: live.clusters.filter(({ name }) => name === cluster),
  hosts: live.hosts.filter((host) => host.cluster === cluster),
})
