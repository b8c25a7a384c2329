import { compareNames, displayedK3sVersion, type HostId, type VersionResponse } from '@drover/protocol'
import { minorVersionOf } from '../../hosts/releases/patch-releases.ts'
import type { NewestByMinorVersion } from '../../hosts/releases/newest-releases.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { hostsSkippedByLastRun } from '../../health/findings/upgrades.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import { clusterOfHost, memberHostsOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

const k3sOn = (host: HostRow): string | null => displayedK3sVersion(plannerFactsOf(host).own)

type Group = { readonly version: string | null; readonly hosts: string[] }

/** Groups hosts by version, most common version first. */
const groupsOf = (hosts: readonly HostRow[], versionOf: (host: HostRow) => string | null): Group[] =>
  [...Map.groupBy(hosts, versionOf)]
    .map(([version, all]) => ({ version, hosts: all.map(({ name }) => name).toSorted(compareNames) }))
    .toSorted((a, b) => b.hosts.length - a.hosts.length)

type VersionInputs = { readonly own: string; readonly newest: NewestByMinorVersion }

const clusterVersions = (
  state: FleetState,
  { name, spec, resolved }: ClusterRow,
  inputs: VersionInputs,
): VersionResponse[] => {
  const members = memberHostsOf(state, resolved.roles)
  const skipped = hostsSkippedByLastRun(state, name).map(({ name: host }) => host)
  const cluster = name as VersionResponse['cluster']
  const k3s = groupsOf(members, k3sOn).map(({ version, hosts }): VersionResponse => {
    const later = version === spec.k3s.version ? [] : hosts.filter((host) => skipped.includes(host))
    return {
      cluster,
      program: 'k3s',
      version,
      hosts,
      wanted: spec.k3s.version,
      ...(later.length === 0 ? {} : { later }),
      newest: version === null ? null : (inputs.newest.get(minorVersionOf(version)) ?? null),
    }
  })
  return [...k3s, ...agentVersions(members, cluster, inputs.own)]
}

const agentVersions = (
  hosts: readonly HostRow[],
  cluster: VersionResponse['cluster'],
  wanted: string,
): VersionResponse[] =>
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
export const versionsView = (state: FleetState, inputs: VersionInputs): VersionResponse[] => {
  const unassigned = [...state.hosts.values()].filter(({ id }) => clusterOfHost(state, id as HostId) === null)
  return [
    ...[...state.clusters.values()].flatMap((cluster) => clusterVersions(state, cluster, inputs)),
    ...agentVersions(unassigned, null, inputs.own),
    { cluster: null, program: 'coordinator', version: inputs.own, hosts: [], wanted: null, newest: null },
  ]
}
