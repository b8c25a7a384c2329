import {
  type ClusterResponse,
  type Finding,
  type HostId,
  knownChart,
  createMessage,
  type ReportedFacts,
} from '@drover/protocol'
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
 * Returns the most favourable report on this version of a manifest. All servers see the same objects, so one
 * positive report is enough.
 */
const bestReportOf = (
  sights: readonly Observation[],
  { sha256 }: AddonManifest,
): ManifestReport | undefined => {
  const told = sights.flatMap((observation) =>
    observation.report?.sha256 === sha256 ? [observation.report] : [],
  )
  return told.find(({ ready }) => ready) ?? told.find(({ applied }) => applied) ?? told[0]
}

/**
 * Builds the view of a cluster's add-ons: those in the spec, with their status from the servers' last
 * reports.
 */
export const addonsView = (state: FleetState, cluster: ClusterRow): NonNullable<ClusterResponse['addons']> =>
  (cluster.spec.addons ?? []).map((addon) => {
    const files = desiredManifests(cluster).filter((manifest) => manifest.addon === addon.name)
    const sights = files.map((file) => ({ file, observations: observationsOf(state, cluster, file.name) }))
    const told = sights.map(({ file, observations: of }) => bestReportOf(of, file))
    const changed = sights.flatMap(({ observations: of }) => of.filter((one) => one.report?.changed === true))
    return {
      name: addon.name,
      version: addon.version ?? knownChart(addon)?.version ?? null,
      applied: told.every((one) => one?.applied === true),
      ready: told.every((one) => one?.ready === true),
      said: told.find((one) => one?.ready !== true)?.said ?? null,
      changedOn: [...new Set(changed.map(({ host }) => host))],
    }
  })

/**
 * Finds add-ons that need attention while no run is open: those that aren't ready, and those changed by hand,
 * which Drover doesn't revert automatically.
 */
export const findAddonProblems = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  if (state.runs.get(cluster.name)?.endedAt === null) return []
  return addonsView(state, cluster).flatMap(
    ({ name, ready, said: message, changedOn }): readonly Finding[] => {
      const args = { cluster: cluster.name, name }
      if (changedOn.length > 0)
        return [
          {
            level: 'asks',
            said: createMessage('finding.addon-changed', { ...args, hosts: changedOn.join(', ') }),
            on: [],
          },
        ]
      if (ready) return []
      const why =
        message === null
          ? createMessage('finding.addon-late', args)
          : createMessage('finding.addon-late.why', { ...args, why: message })
      return [{ level: 'asks', said: why, on: [] }]
    },
  )
}
