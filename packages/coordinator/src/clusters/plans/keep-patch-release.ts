import { type ClusterSpec, compareK3sVersions, createMessage, type Finding } from '@drover/protocol'
import { wantsAutoPatch } from '@drover/protocol/maintenance'
import { finding } from '../../core/planner/finding.ts'
import { runningVersionOf } from '../../core/planner/upgrade/check-upgrade.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { isReleaseSkipped, minorVersionOf, patchReleasesOf } from '../../hosts/releases/patch-releases.ts'
import { hasGivenUp } from '../../fleet/state/skipped-releases.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import type { ClusterRow } from '../../store/clusters.ts'

type NotedSpec = { readonly spec: ClusterSpec; readonly notes: readonly Finding[] }

/**
 * Returns the newest release of a minor version that the cluster has reached. The candidates are the releases
 * that hosts run, and the approved release unless that upgrade was abandoned. The release on a k3s agent that
 * missed a rollback doesn't count.
 */
const reachedVersionOf = (state: FleetState, cluster: ClusterRow, minor: string): string | undefined => {
  const approved = cluster.spec.k3s.version
  const run = state.specRuns.get(cluster.name)
  const isSkipped = (version: string): boolean => isReleaseSkipped(patchReleasesOf(state), cluster, version)
  const running = memberHostsOf(state, cluster.resolved.roles)
    .flatMap((host) => runningVersionOf(plannerFactsOf(host)) ?? [])
    .filter((version) => compareK3sVersions(version, approved) <= 0 || !isSkipped(version))
  const isGivenUp = isSkipped(approved) || (run !== undefined && hasGivenUp(run))
  return [...running, ...(isGivenUp ? [] : [approved])]
    .filter((version) => minorVersionOf(version) === minor)
    .toSorted(compareK3sVersions)
    .at(-1)
}

/**
 * Warns if turning off `upgrade.autoPatch` would roll k3s back, or if the spec asks for a release that was
 * abandoned earlier.
 */
const warningsOf = (state: FleetState, cluster: ClusterRow, spec: ClusterSpec): readonly Finding[] => {
  const have = cluster.spec.k3s.version
  const want = spec.k3s.version
  const change = compareK3sVersions(want, have)
  if (change < 0 && wantsAutoPatch(cluster.spec) && !wantsAutoPatch(spec))
    return [finding('asks', createMessage('finding.patch-off', { cluster: cluster.name, have, want }))]
  return change > 0 && wantsAutoPatch(spec) && isReleaseSkipped(patchReleasesOf(state), cluster, want)
    ? [finding('asks', createMessage('finding.patch-again', { cluster: cluster.name, version: want }))]
    : []
}

/**
 * With `upgrade.autoPatch`, a user's file falls behind the cluster, so its version is only a minimum.
 * `isChannel` says that the file leaves the patch release open, and the user hasn't asked for the newest.
 */
export const keepPatchRelease = (
  state: FleetState,
  { spec, notes }: NotedSpec,
  isChannel = false,
): NotedSpec => {
  const cluster = state.clusters.get(spec.cluster)
  if (cluster === undefined) return { spec, notes }
  const named = spec.k3s.version
  const version =
    (wantsAutoPatch(spec) ? reachedVersionOf(state, cluster, minorVersionOf(named)) : null) ?? named
  if (version === named || (!isChannel && compareK3sVersions(version, named) < 0))
    return { spec, notes: [...notes, ...warningsOf(state, cluster, spec)] }
  return {
    spec: { ...spec, k3s: { ...spec.k3s, version } },
    notes: [
      ...notes.filter(({ said }) => said.args['version'] !== named),
      finding('note', createMessage('finding.patch-kept', { cluster: cluster.name, version })),
    ],
  }
}
