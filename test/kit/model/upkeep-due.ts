// Finds the upkeep that a cluster's machines need. Only what is certain counts: one fault, and otherwise
// machines that are on and connected.
import { type ClusterSpec, desiredServerCount, quorumOf } from '@drover/protocol'
import { hasLostAddress, isOnEtcd, isServer, works } from './k3s-cluster.ts'
import { isConnected, type Machine } from './machine.ts'
import type { ModelSite } from './site.ts'
import { type ClusterName, DAY, HOUR, MINUTE, SNAPSHOTS } from './specs.ts'

export type Due = {
  readonly kind: 'address-move' | 'repair' | 'renewal' | 'snapshot-backup' | 'claim-backup'
  /** The machines that it is for. */
  readonly machines: readonly [Machine, ...Machine[]]
  readonly usualMs: number
  /** What is wrong once that time is over. */
  readonly fault: string
}

export type FindDue = (site: ModelSite, cluster: ClusterName) => Due | null

/** Returns the members whose k3s has run. The others have yet to join. */
const joinedMachinesOf = ({ state, world }: ModelSite, cluster: ClusterName): readonly Machine[] => {
  const { roles = {} } = state.clusters.get(cluster)?.resolved ?? {}
  return world.machines.filter(
    ({ id, name, facts }) =>
      (Object.hasOwn(roles, id) && facts.k3s?.wasActive === true) ||
      (world.k3s[cluster].members.has(name) && facts.k3s !== null),
  )
}

const isWell = (site: ModelSite, machine: Machine): boolean =>
  isConnected(machine) && works(site.siteOf(machine.site), machine)

/** Without a quorum of servers that keep their address, the whole cluster moves, and that needs a person. */
const findAddressMove: FindDue = (site, cluster) => {
  const joined = joinedMachinesOf(site, cluster)
  const [first, ...more] = joined.filter(hasLostAddress)
  if (first === undefined || joined.some((one) => !isConnected(one) || one.isPartitioned)) return null
  const staying = joined.filter((one) => !hasLostAddress(one))
  const hasOnlyServerMoved = isServer(first) && !isOnEtcd(first)
  const { size } = site.world.k3s[cluster].members
  if (size > 0 && staying.filter(isOnEtcd).length < quorumOf(size)) return null
  if (!hasOnlyServerMoved && !staying.every((one) => isWell(site, one))) return null
  return {
    kind: 'address-move',
    machines: [first, ...more],
    usualMs: 10 * MINUTE,
    fault: `${first.name} isn't moved to its new address`,
  }
}

const wantsRepair = (spec?: ClusterSpec): boolean =>
  spec?.repair !== undefined && desiredServerCount(spec) === 3

/** A repair has ended only once a third server works, and by then the dead one has long left etcd. */
const createRepairFinder = (): FindDue => {
  let dead: Machine | undefined
  return (site, cluster) => {
    const { spec, resolved } = site.state.clusters.get(cluster) ?? {}
    const { k3s, machines } = site.siteOf(cluster)
    const servers = machines.filter(({ name }) => k3s.members.has(name))
    const well = servers.filter((one) => isWell(site, one))
    if (servers.length === 3 && well.length === 2)
      dead = servers.find(
        (one) => !well.includes(one) && (one === dead || resolved?.leaving?.includes(one.id) !== true),
      )
    if (!wantsRepair(spec) || well.length !== 2 || dead?.power === 'on') dead = undefined
    if (dead === undefined) return null
    return {
      kind: 'repair',
      machines: [dead],
      usualMs: HOUR + 10 * MINUTE,
      fault: `${dead.name} isn't replaced`,
    }
  }
}

const areAllWell = (site: ModelSite, cluster: ClusterName): boolean =>
  joinedMachinesOf(site, cluster).every((one) => isWell(site, one))

export const URGENT_RENEWAL_MS = 30 * DAY

/** Certificates are renewed in a window from 90 days before their end, and a host at most once a day. */
const findRenewal: FindDue = (site, cluster) => {
  const isDue = ({ certificatesEndAt, renewedAt }: Machine): boolean =>
    site.now - renewedAt > DAY &&
    (certificatesEndAt - site.now < URGENT_RENEWAL_MS ||
      (certificatesEndAt - site.now < 90 * DAY && site.windowOpensAt === null))
  const [first, ...more] = joinedMachinesOf(site, cluster).filter(isDue)
  if (first === undefined || !areAllWell(site, cluster)) return null
  return {
    kind: 'renewal',
    machines: [first, ...more],
    usualMs: 15 * MINUTE,
    fault: `the certificates of ${first.name} aren't renewed`,
  }
}

/** After failures, a transfer is tried again within an hour. */
const USUAL_BACKUP_MS = HOUR

const findSnapshotBackup: FindDue = (site, cluster) => {
  const { incarnation, backedUpAt } = site.siteOf(cluster).k3s
  const scheduledAt = site.nextBackupAt - SNAPSHOTS.everyMs
  if ((backedUpAt['snapshot.copy'] ?? 0) >= scheduledAt || !areAllWell(site, cluster)) return null
  const isSinceSchedule = (at: number): boolean => at >= scheduledAt && at <= site.now
  const server = joinedMachinesOf(site, cluster)
    .filter(isServer)
    .find(({ facts, snapshots }) =>
      Object.entries(facts.snapshots).some(
        ([name, own]) => own.incarnation === incarnation && isSinceSchedule(snapshots.get(name)?.at ?? 0),
      ),
    )
  if (server === undefined) return null
  const fault = `the snapshot of ${cluster} isn't backed up`
  return { kind: 'snapshot-backup', machines: [server], usualMs: USUAL_BACKUP_MS, fault }
}

const findClaimBackup: FindDue = (site, cluster) => {
  const { volume, backedUpAt } = site.siteOf(cluster).k3s
  if (volume.isDeleted) return null
  if ((backedUpAt['volume.backup'] ?? Infinity) >= site.nextBackupAt - SNAPSHOTS.everyMs) return null
  const host = joinedMachinesOf(site, cluster).find(({ name }) => name === volume.node)
  if (host === undefined || !areAllWell(site, cluster)) return null
  const fault = `the claim shop/data of ${cluster} isn't backed up`
  return { kind: 'claim-backup', machines: [host], usualMs: USUAL_BACKUP_MS, fault }
}

/** Returns one cluster's finders. Call each after every tick. */
export const createDueFinders = (): readonly FindDue[] => [
  findAddressMove,
  createRepairFinder(),
  findRenewal,
  findSnapshotBackup,
  findClaimBackup,
]
