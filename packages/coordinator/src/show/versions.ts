import { byName, type HostId, type VersionShown } from '@drover/protocol'
import { lineOf, type NewestOf } from '../loop/newest-releases.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { missedBy } from './missed-turns.ts'
import { ownOf } from '../world/view.ts'
import { clusterOf, membersOf, type World } from '../world/world.ts'

const k3sOn = (host: HostRow): string | null => {
  const { k3s, binary } = ownOf(host).own
  return k3s?.runs ?? binary?.version ?? null
}

type Group = { readonly version: string | null; readonly hosts: string[] }

/** Groups hosts by version, most common version first. */
const groupsOf = (hosts: readonly HostRow[], versionOf: (host: HostRow) => string | null): Group[] =>
  [...Map.groupBy(hosts, versionOf)]
    .map(([version, all]) => ({ version, hosts: all.map(({ name }) => name).toSorted(byName) }))
    .toSorted((a, b) => b.hosts.length - a.hosts.length)

type About = { readonly own: string; readonly newest: NewestOf }

const ofCluster = (world: World, { name, spec, settled }: ClusterRow, about: About): VersionShown[] => {
  const members = membersOf(world, settled.roles)
  const left = missedBy(world, name).map(({ name: host }) => host)
  const cluster = name as VersionShown['cluster']
  const k3s = groupsOf(members, k3sOn).map(({ version, hosts }): VersionShown => {
    const later = version === spec.k3s.version ? [] : hosts.filter((host) => left.includes(host))
    return {
      cluster,
      program: 'k3s',
      version,
      hosts,
      wanted: spec.k3s.version,
      ...(later.length === 0 ? {} : { later }),
      newest: version === null ? null : (about.newest.get(lineOf(version)) ?? null),
    }
  })
  return [...k3s, ...agentsOf(members, cluster, about.own)]
}

const agentsOf = (
  hosts: readonly HostRow[],
  cluster: VersionShown['cluster'],
  wanted: string,
): VersionShown[] =>
  groupsOf(hosts, ({ agentVersion }) => agentVersion || null).map((group) => ({
    cluster,
    program: 'drover-agent',
    ...group,
    wanted,
    newest: null,
  }))

/**
 * Lists the k3s and Drover agent versions of each cluster and of unassigned hosts, and the coordinator's
 * version (`own`).
 */
export const showVersions = (world: World, about: About): VersionShown[] => {
  const free = [...world.hosts.values()].filter(({ id }) => clusterOf(world, id as HostId) === null)
  return [
    ...[...world.clusters.values()].flatMap((cluster) => ofCluster(world, cluster, about)),
    ...agentsOf(free, null, about.own),
    { cluster: null, program: 'coordinator', version: about.own, hosts: [], wanted: null, newest: null },
  ]
}
