// Judges a cluster by its machines, and not by what the coordinator says about them.
import { desiredServerCount } from '@drover/protocol'
import { readRuns } from '../../../packages/coordinator/src/store/runs.ts'
import { harming } from './harm.ts'
import { isApiUp, isServer, works } from './k3s-cluster.ts'
import { isK3sUnitRunning } from './machine.ts'
import { changeIn } from './promises.ts'
import type { ModelSite } from './site.ts'
import type { ClusterName } from './specs.ts'
import type { Request, Turn } from './turn.ts'
import { hasOlderVolume } from './volume.ts'

const findMachineFault = (site: ModelSite, cluster: ClusterName): string | undefined => {
  const world = site.siteOf(cluster)
  const { spec } = site.state.clusters.get(cluster) ?? {}
  const working = world.machines.filter((machine) => works(world, machine))
  const servers = working.filter(
    (one) => isServer(one) && (site.state.hosts.has(one.id) || world.k3s.members.has(one.name)),
  ).length
  // `drover recovery`, and not the status, lists the hosts that a restored database lacks.
  const isKnown = (name: string): boolean =>
    world.machines.every((one) => one.name !== name || site.state.hosts.has(one.id))
  // A person who cancels a change knows that hosts lack it.
  const changed =
    site.state.specRuns.get(cluster)?.state.kind === 'cancelled'
      ? []
      : working.filter(({ name }) => isKnown(name))
  const isDead = (name: string): boolean => isKnown(name) && !working.some((machine) => machine.name === name)
  return [
    ...(isApiUp(world) ? [] : ['its API is down']),
    ...(spec === undefined || servers === desiredServerCount(spec) ? [] : [`it has ${servers} servers`]),
    ...[...world.k3s.members.keys()].filter(isDead).map((name) => `the etcd member ${name} is down`),
    ...Object.keys(world.k3s.nodes)
      .filter(isDead)
      .map((name) => `the Node ${name} is down`),
    ...world.machines
      .filter((machine) => isK3sUnitRunning(machine) && !working.includes(machine) && isKnown(machine.name))
      .map(({ name }) => `k3s runs on ${name}, outside the cluster`),
    ...changed
      .filter(({ startedChange }) => changeIn(cluster, spec) !== `${cluster} ${String(startedChange)}`)
      .map(({ name }) => `${name} runs with other settings`),
    ...changed
      .filter(({ facts }) => facts.k3s?.runs !== spec?.k3s.version)
      .map(({ name }) => `${name} runs another k3s`),
  ][0]
}

const findVolumeFault = (site: ModelSite): string | undefined => {
  const world = site.siteOf('edge')
  const { volume } = world.k3s
  if (volume.isDeleted) return undefined
  if (hasOlderVolume(volume)) return harming('data', 'its claim has an older volume than it had')
  if (volume.isStopped) return 'its workload is stopped'
  const isServed = world.machines.some((machine) => machine.name === volume.node && works(world, machine))
  return isServed ? undefined : `its volume is on ${volume.node}, which is down`
}

/** Its run has failed, or a person has cancelled it, replaced it, or restored a database that lacks it. */
const hasVisiblyEnded = async ({ coordinator }: ModelSite, { cluster, run }: Request): Promise<boolean> => {
  const runs = await readRuns(coordinator.context.db, { cluster })
  const own = runs.find(({ id }) => id === run)
  if (own === undefined) return true
  const isByPerson = (id: string): boolean =>
    runs.some((one) => one.id === id && one.kind !== 'recover' && /^(?:user|rollout)/.test(one.origin))
  return runs
    .filter(({ kind, startedAt }) => kind === own.kind && startedAt >= own.startedAt)
    .some(({ state }) => (state.kind === 'superseded' ? isByPerson(state.by) : state.kind !== 'done'))
}

/** Returns why a cluster isn't what people have asked for, or undefined. */
export const findWorldFault = async (
  { site, memory }: Pick<Turn, 'site' | 'memory'>,
  cluster: ClusterName,
): Promise<string | undefined> => {
  for (const request of memory.requests.filter((one) => one.cluster === cluster)) {
    const missing = request.findMissing()
    if (missing !== null && !(await hasVisiblyEnded(site, request)))
      return `the request of a run has silently left out ${missing}: ${request.run}`
  }
  return findMachineFault(site, cluster) ?? (cluster === 'edge' ? findVolumeFault(site) : undefined)
}
