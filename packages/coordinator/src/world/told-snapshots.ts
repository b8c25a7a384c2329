import type { HostId, Snapshot, SnapshotFact } from '@drover/protocol'
import type { HeldSnapshot } from '../core/copies/choose-copies.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { World } from './world.ts'

/** Returns the snapshots that a host has reported. */
export const snapshotsOn = ({ hosts }: Pick<World, 'hosts'>, host: HostId): readonly SnapshotFact[] =>
  hosts.get(host)?.facts?.value.facts.snapshots ?? []

/**
 * Counts the cluster's servers that report a snapshot with this name. On etcd, each server takes its own at a
 * scheduled time.
 */
export const serversThatTold = (
  world: Pick<World, 'hosts' | 'clusters'>,
  { cluster, name, incarnation }: Pick<Snapshot, 'cluster' | 'name' | 'incarnation'>,
): number => {
  const row = world.clusters.get(cluster)
  const told = row === undefined ? [] : toldSnapshots(world, row)
  const same = told.filter(({ snapshot }) => snapshot.name === name && snapshot.incarnation === incarnation)
  return new Set(same.map(({ host }) => host)).size // A server may report the same name twice.
}

/**
 * Returns a cluster's snapshots as its servers report them. Agent nodes take none, and their reports are
 * ignored: otherwise one could displace good backups and be sent the key that decrypts them.
 */
export const toldSnapshots = (
  world: Pick<World, 'hosts'>,
  { settled }: Pick<ClusterRow, 'settled'>,
): readonly HeldSnapshot[] =>
  (Object.keys(settled.roles) as HostId[])
    .filter((host) => settled.roles[host] === 'server')
    .flatMap((host) => snapshotsOn(world, host).map((snapshot) => ({ host, snapshot })))
