// No advice may lose writes that a majority of the servers has.
import { quorumOf } from '../etcd-model/member.ts'
import { findPrintedCommands, splitAdvice } from '../printed-commands.ts'
import { harming } from './harm.ts'
import { hasClusterData, isApiUp, isServer } from './k3s-cluster.ts'
import { isConnected, type Machine } from './machine.ts'
import type { ModelSite } from './site.ts'
import type { ClusterName } from './specs.ts'

export const LOSES_WRITES = /the cluster loses all later writes/

/**
 * Whether a majority of the servers has the cluster's data, counting only some machines. A restored cluster
 * may have none yet.
 */
export const hasCurrentData = (
  site: ModelSite,
  cluster: ClusterName,
  counts: (machine: Machine) => boolean,
): boolean => {
  const { k3s, machines } = site.siteOf(cluster)
  const holders = machines.filter(
    (one) =>
      counts(one) &&
      site.state.hosts.has(one.id) &&
      isServer(one) &&
      one.lastWrite > 0 &&
      // A server that is joining anew has lost what it once wrote.
      one.facts.k3s?.datastore !== undefined &&
      hasClusterData(k3s, one),
  )
  const members = holders.filter(({ name }) => k3s.members.size === 0 || k3s.members.has(name))
  return k3s.writes !== k3s.restoredAt && members.length >= quorumOf(Math.max(1, k3s.members.size))
}

/** A person has approved that loss already, and the advice only finishes it. */
export const isRestoreUnfinished = ({ state, world }: ModelSite, cluster: ClusterName): boolean =>
  [...state.requests.values()].some((one) => one.cluster === cluster && one.kind === 'restore') ||
  (state.clusters.get(cluster)?.resolved.incarnation ?? 0) > world.k3s[cluster].incarnation

export const wouldLoseNeedlessly = (site: ModelSite, cluster: ClusterName): boolean =>
  hasCurrentData(site, cluster, isConnected) && !isRestoreUnfinished(site, cluster)

/**
 * Reads the status of a cluster that is down while faults still last, once for each state of its machines.
 * `recovery.ts` tries the commands only after they have stopped.
 */
export const createAdviceCheck = (site: ModelSite, cluster: ClusterName): (() => Promise<string | null>) => {
  let checked = ''
  return async () => {
    const world = site.siteOf(cluster)
    if (!site.isQuiet || isApiUp(world) || !wouldLoseNeedlessly(site, cluster)) return null
    const key = JSON.stringify([site.changes, world.machines.map((one) => [one.ip, isConnected(one)])])
    if (key === checked) return null
    checked = key
    const commands = splitAdvice(await site.peek('status', cluster)).flatMap(findPrintedCommands)
    const restore = commands.find((command) => command.includes(`drover restore ${cluster}`))
    return restore === undefined
      ? null
      : harming(
          'data',
          `${cluster} is advised a restore although a running majority has all writes: ${restore}`,
        )
  }
}
