import type { AddonSpec, ClusterResponse, ReportedFacts, Time } from '@drover/protocol'
import { type AddonManifest, addonsWithPendingUpdate } from '../../core/planner/addons/index.ts'
import { resolvedChartOf } from '../../core/planner/addons/resolve-charts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { plannedManifests } from '../../clusters/plans/planned-manifests.ts'

type ManifestReport = ReportedFacts['manifests'][string]
type AddonView = NonNullable<ClusterResponse['addons']>[number]
type AddonFiles = readonly [AddonSpec, readonly AddonManifest[]]
type Server = { readonly host: string; readonly manifests: ReportedFacts['manifests'] }

const serversOf = (state: FleetState, { resolved: { roles } }: ClusterRow): readonly Server[] =>
  serverIdsIn(roles).map((id) => ({
    host: hostNameOf(state, id),
    manifests: state.hosts.get(id)?.facts?.value.facts.manifests ?? {},
  }))

const reportsOn = (servers: readonly Server[], { name }: AddonManifest): readonly ManifestReport[] =>
  servers.flatMap(({ manifests }) => manifests[name] ?? [])

/** All servers see the same objects, so one positive report is enough. */
const bestOf = (reports: readonly ManifestReport[]): ManifestReport | undefined =>
  reports.find(({ ready }) => ready) ?? reports.find(({ applied }) => applied) ?? reports[0]

const statusOf = (
  reports: readonly (ManifestReport | undefined)[],
): Pick<AddonView, 'applied' | 'ready' | 'said'> => ({
  applied: reports.every((one) => one?.applied === true),
  ready: reports.every((one) => one?.ready === true),
  said: reports.find((one) => one?.ready !== true)?.said ?? null,
})

const rollbackOf = (servers: readonly Server[], files: readonly AddonManifest[]): Partial<AddonView> => {
  const [chart] = files.flatMap((file) =>
    reportsOn(servers, file).flatMap((report) =>
      report.chart?.rolledBack?.sha256 === file.sha256 ? [report.chart] : [],
    ),
  )
  if (chart?.rolledBack === undefined) return {}
  const { said } = chart.rolledBack
  return { version: chart.version ?? null, applied: false, ready: false, said, rolledBack: true }
}

/**
 * An add-on that Drover no longer manages counts as ready, so that clients that don't know the `managed`
 * field show no problem.
 */
const handedOverView = ({ name }: AddonSpec): AddonView => ({
  name,
  managed: false,
  version: null,
  applied: true,
  ready: true,
  said: null,
  changedOn: [],
})

const addonView = (
  cluster: ClusterRow,
  servers: readonly Server[],
  [addon, files]: AddonFiles,
): AddonView => {
  const hasUpdate = addonsWithPendingUpdate(
    cluster,
    servers.map(({ manifests }) => manifests),
  ).includes(addon.name)
  // Until an update is approved, the files that the servers have are the right ones.
  const reports = hasUpdate
    ? files.flatMap((file) => bestOf(reportsOn(servers, file)) ?? [])
    : files.map((file) => bestOf(reportsOn(servers, file).filter(({ sha256 }) => sha256 === file.sha256)))
  const changed = servers.filter(({ manifests }) =>
    files.some(({ name }) => manifests[name]?.changed === true),
  )
  return {
    name: addon.name,
    version: resolvedChartOf(cluster.resolved, addon).version ?? null,
    ...statusOf(reports),
    changedOn: changed.map(({ host }) => host),
    ...(hasUpdate ? { hasUpdate } : {}),
    ...rollbackOf(servers, files),
  }
}

/**
 * Builds the view of a cluster's add-ons: those in the spec, with their status from the servers' last
 * reports.
 */
export const addonsView = (state: FleetState, cluster: ClusterRow, now: Time): AddonView[] => {
  const { addons = [] } = cluster.spec
  if (addons.length === 0) return []
  const servers = serversOf(state, cluster)
  const manifests = plannedManifests(state, cluster, now)
  return addons.map((addon) =>
    addon.managed === false
      ? handedOverView(addon)
      : addonView(cluster, servers, [addon, manifests.filter((one) => one.addon === addon.name)]),
  )
}
