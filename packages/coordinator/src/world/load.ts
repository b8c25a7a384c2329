import type { HostId, Time } from '@drover/protocol'
import { readClusters } from '../store/clusters.ts'
import type { Db } from '../store/db.ts'
import { readFirings } from '../store/firings.ts'
import { type HostRow, readHosts } from '../store/hosts.ts'
import { type OrderRow, readRecentOrders } from '../store/orders.ts'
import { readOpenRequests } from '../store/requests.ts'
import { readLastRuns } from '../store/runs.ts'
import { readWaits } from '../store/waits.ts'
import { readFreeSpace } from './free-space.ts'
import { type CopyFiles, loadCopies } from './load-copies.ts'
import { emptyWorld, type OpenWorld, type World } from './world.ts'

const RECENT = 600_000

/**
 * Clamps a host's report times to now. If the clock was set back between two starts, newer reports would
 * otherwise not count until it caught up.
 */
const notLater = (host: HostRow, now: Time): HostRow => {
  const { facts, inventory } = host
  const seenAt = Object.entries(inventory.seenAt).map(([name, at]): [string, Time] => [
    name,
    Math.min(at, now),
  ])
  return {
    ...host,
    facts: facts === null ? null : { ...facts, seenAt: Math.min(facts.seenAt, now) },
    inventory: { ...inventory, seenAt: Object.fromEntries(seenAt) },
  }
}

/** Clamps an order's end time to now, and keeps it before its host's last report if that came later. */
const endedBy = ({ endedAt, host }: OrderRow, toldAt: ReadonlyMap<HostId, Time>, now: Time): Time | null => {
  if (endedAt === null || endedAt < now) return endedAt
  return (toldAt.get(host) ?? 0) > endedAt ? now - 1 : now
}

/**
 * Loads all hosts as offline since now, because none has reconnected yet and their earlier state is unknown.
 * Returns each host's last report time, unclamped.
 */
const loadHosts = async (db: Db, world: OpenWorld, now: Time): Promise<ReadonlyMap<HostId, Time>> => {
  const hosts = (await readHosts(db)).filter(({ state }) => state !== 'revoked')
  for (const host of hosts) world.hosts.set(host.id, notLater(host, now))
  for (const id of world.hosts.keys())
    world.live.set(id, { online: false, onlineAt: now, clockOffsetMs: null })
  for (const id of world.hosts.keys()) world.firings.set(id, await readFirings(db, id))
  for (const [id, known] of await readFreeSpace(db)) if (world.hosts.has(id)) world.freeSpace.set(id, known)
  return new Map(hosts.map(({ id, facts }) => [id, facts?.seenAt ?? 0]))
}

/** Loads the fleet state once at startup. After that, it is patched after each commit. */
export const loadWorld = async (db: Db, now: Time, copies: CopyFiles): Promise<World> => {
  const world = emptyWorld()
  const toldAt = await loadHosts(db, world, now)
  for (const cluster of await readClusters(db)) world.clusters.set(cluster.name, cluster)
  for (const run of await readLastRuns(db)) world.runs.set(run.cluster, run)
  for (const order of await readRecentOrders(db, now - RECENT))
    world.orders.set(order.id, { ...order, endedAt: endedBy(order, toldAt, now) })
  for (const request of await readOpenRequests(db)) world.requests.set(request.id, request)
  for (const { cluster, key, since } of await readWaits(db)) {
    world.waiting.set(cluster, new Map([...(world.waiting.get(cluster) ?? []), [key, Math.min(since, now)]]))
  }
  await loadCopies(db, world, copies)
  return world
}
