import { type Cluster, type Finding, type HostId, knownChart, say, type ToldFacts } from '@drover/protocol'
import { type Manifest, wantedManifests } from '../core/planner/addons/index.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { nameOf } from '../world/name-of.ts'
import type { World } from '../world/world.ts'

type Told = ToldFacts['manifests'][string]
/** One server's report on a manifest file. The report is undefined if the server doesn't have the file. */
type Sight = { readonly host: string; readonly told: Told | undefined }

const sightsOf = (world: World, { settled: { roles } }: ClusterRow, name: string): readonly Sight[] =>
  Object.keys(roles)
    .filter((id) => roles[id as HostId] === 'server')
    .map((id) => ({
      host: nameOf(world, id as HostId),
      told: world.hosts.get(id as HostId)?.facts?.value.facts.manifests[name],
    }))

/**
 * Returns the most favourable report on this version of a manifest. All servers see the same objects, so one
 * positive report is enough.
 */
const bestOf = (sights: readonly Sight[], { sha256 }: Manifest): Told | undefined => {
  const told = sights.flatMap((sight) => (sight.told?.sha256 === sha256 ? [sight.told] : []))
  return told.find(({ ready }) => ready) ?? told.find(({ applied }) => applied) ?? told[0]
}

/**
 * Builds the view of a cluster's add-ons: those in the spec, with their status from the servers' last
 * reports.
 */
export const showAddons = (world: World, cluster: ClusterRow): NonNullable<Cluster['addons']> =>
  (cluster.spec.addons ?? []).map((addon) => {
    const files = wantedManifests(cluster).filter((manifest) => manifest.addon === addon.name)
    const sights = files.map((file) => ({ file, sights: sightsOf(world, cluster, file.name) }))
    const told = sights.map(({ file, sights: of }) => bestOf(of, file))
    const changed = sights.flatMap(({ sights: of }) => of.filter((one) => one.told?.changed === true))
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
export const findLateAddons = (world: World, cluster: ClusterRow): readonly Finding[] => {
  if (world.runs.get(cluster.name)?.endedAt === null) return []
  return showAddons(world, cluster).flatMap(({ name, ready, said, changedOn }): readonly Finding[] => {
    const about = { cluster: cluster.name, name }
    if (changedOn.length > 0)
      return [
        {
          level: 'asks',
          said: say('finding.addon-changed', { ...about, hosts: changedOn.join(', ') }),
          on: [],
        },
      ]
    if (ready) return []
    const why =
      said === null
        ? say('finding.addon-late', about)
        : say('finding.addon-late.why', { ...about, why: said })
    return [{ level: 'asks', said: why, on: [] }]
  })
}
