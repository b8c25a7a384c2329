import { type ClusterResponse, type HostId, builtInAddonChart, type ReportedFacts } from '@drover/protocol'
import { type AddonManifest, desiredManifests } from '../core/planner/addons/index.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { hostNameOf } from '../state/host-name.ts'
import type { FleetState } from '../state/fleet-state.ts'

type ManifestReport = ReportedFacts['manifests'][string]
/** One server's report on a manifest file. The report is undefined if the server doesn't have the file. */
type Observation = { readonly host: string; readonly report: ManifestReport | undefined }

const observationsOf = (
  state: FleetState,
  { settled: { roles } }: ClusterRow,
  name: string,
): readonly Observation[] =>
  Object.keys(roles)
    .filter((id) => roles[id as HostId] === 'server')
    .map((id) => ({
      host: hostNameOf(state, id as HostId),
      report: state.hosts.get(id as HostId)?.facts?.value.facts.manifests[name],
    }))

/**
 * Returns the best server report on this version of a manifest: ready, else applied, else any. All servers
 * see the same objects, so one positive report is enough.
 */
const bestReportOf = (
  observations: readonly Observation[],
  { sha256 }: AddonManifest,
): ManifestReport | undefined => {
  const reports = observations.flatMap((observation) =>
    observation.report?.sha256 === sha256 ? [observation.report] : [],
  )
  return reports.find(({ ready }) => ready) ?? reports.find(({ applied }) => applied) ?? reports[0]
}

/**
 * Builds the view of a cluster's add-ons: those in the spec, with their status from the servers' last
 * reports.
 */
export const addonsView = (state: FleetState, cluster: ClusterRow): NonNullable<ClusterResponse['addons']> =>
  (cluster.spec.addons ?? []).map((addon) => {
    const files = desiredManifests(cluster).filter((manifest) => manifest.addon === addon.name)
    const observations = files.map((file) => ({ file, seen: observationsOf(state, cluster, file.name) }))
    const reports = observations.map(({ file, seen }) => bestReportOf(seen, file))
    const changed = observations.flatMap(({ seen }) => seen.filter((one) => one.report?.changed === true))
    return {
      name: addon.name,
      version: addon.version ?? builtInAddonChart(addon)?.version ?? null,
      applied: reports.every((one) => one?.applied === true),
      ready: reports.every((one) => one?.ready === true),
      said: reports.find((one) => one?.ready !== true)?.said ?? null,
      changedOn: [...new Set(changed.map(({ host }) => host))],
    }
  })
