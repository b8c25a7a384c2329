import {
  type Cluster,
  ClusterNameSchema,
  type Finding,
  type FiringShown,
  type HostId,
  isGoodSnapshot,
  readFiringId,
  say,
  timeName,
} from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { Firing } from '../store/firing.ts'
import { toldSnapshots } from '../world/told-snapshots.ts'
import type { World } from '../world/world.ts'
import { showSchedules } from './schedules.ts'
import { nameOf } from '../world/name-of.ts'

/** The length of the scheduled time in a job ID, such as `20261121t1800z`. */
const TIME_LENGTH = 14
/** At most this many past jobs are listed per host. */
const MOST = 20

/** Lists the scheduled jobs of all clusters, latest first: each host's next job, then its recent ones. */
export const showFirings = (world: World, now: number): FiringShown[] =>
  [...world.clusters.values()]
    .flatMap((cluster) => [...dueOf(world, cluster, now), ...endedOf(world, cluster)])
    .toSorted((a, b) => b.planned - a.planned)

const dueOf = (world: World, cluster: ClusterRow, now: number): readonly FiringShown[] =>
  showSchedules(world, cluster, now).flatMap(({ host, name, nextAt }) =>
    nextAt === null
      ? []
      : [
          {
            ...about(cluster, { host, schedule: name, planned: nextAt }),
            state: 'due' as const,
            attempts: 0,
            endedAt: null,
            message: null,
          },
        ],
  )

type Named = Pick<FiringShown, 'host' | 'schedule' | 'planned'>

const about = (cluster: ClusterRow, named: Named): Named & Pick<FiringShown, 'cluster' | 'snapshot'> => ({
  ...named,
  cluster: ClusterNameSchema.parse(cluster.name),
  snapshot: `${named.schedule}-${timeName(named.planned)}`,
})

const endedOf = (world: World, cluster: ClusterRow): readonly FiringShown[] =>
  Object.keys(cluster.settled.roles).flatMap((id) => endedOn(world, cluster, id as HostId))

/** Excludes the jobs of a deleted cluster with the same name. */
const isOfThis = (cluster: ClusterRow, row: Firing): boolean =>
  row.cluster === cluster.name && row.createdAt >= cluster.createdAt

/**
 * Returns the last attempt of each scheduled job, newest first. The last attempt determines the job's
 * outcome.
 */
const lastTries = (world: World, cluster: ClusterRow, id: HostId): readonly Firing[] => {
  const last = new Map<string, Firing>()
  for (const row of world.firings.get(id) ?? []) {
    if (last.size === MOST) break
    if (isOfThis(cluster, row) && !last.has(keyOf(row))) last.set(keyOf(row), row)
  }
  return [...last.values()]
}

const endedOn = (world: World, cluster: ClusterRow, id: HostId): readonly FiringShown[] =>
  lastTries(world, cluster, id).flatMap((row) => endOf(world, cluster, { id, row }) ?? [])

type End = { readonly id: HostId; readonly row: Firing }

const endOf = (world: World, cluster: ClusterRow, { id, row }: End): FiringShown | null => {
  const firing = readFiringId(keyOf(row))
  return firing === null
    ? null
    : {
        ...about(cluster, { host: nameOf(world, id), schedule: firing.schedule, planned: firing.at }),
        state: row.state,
        attempts: row.attempt,
        endedAt: row.endedAt,
        message: row.message,
      }
}

const keyOf = ({ id }: Firing): string => id.split('/')[1] ?? ''

/**
 * Returns true if the host has taken a good snapshot since the job's scheduled time, whether scheduled or
 * manual.
 */
const isMadeUp = (world: World, cluster: ClusterRow, { host, planned }: FiringShown): boolean =>
  toldSnapshots(world, cluster).some(
    ({ host: id, snapshot }) =>
      world.hosts.get(id)?.name === host && isGoodSnapshot(snapshot, cluster.name) && snapshot.at >= planned,
  )

/** Returns the last attempt of a schedule's newest job if it failed, and null otherwise. */
const failedLast = (
  world: World,
  cluster: ClusterRow,
  { id, schedule }: { readonly id: HostId; readonly schedule: string },
): FiringShown | null => {
  const begin = `${id}/sched-${schedule}-`
  // Check the length too, so that schedule `a` doesn't match the jobs of schedule `a-b`.
  const long = begin.length + TIME_LENGTH
  const row = world.firings
    .get(id)
    ?.find((one) => one.id.startsWith(begin) && one.id.lastIndexOf('/') === long)
  return row === undefined || row.state === 'done' || !isOfThis(cluster, row)
    ? null
    : endOf(world, cluster, { id, row })
}

/**
 * Reports each schedule whose newest job produced no snapshot. The finding stays until a snapshot is taken.
 */
export const findMissedFirings = (
  world: World,
  cluster: ClusterRow,
  schedules: Cluster['schedules'],
): Finding[] => {
  const ids = new Map(Object.keys(cluster.settled.roles).map((id) => [nameOf(world, id), id as HostId]))
  return schedules.flatMap(({ host, name }) => {
    const id = ids.get(host)
    const last = id === undefined ? null : failedLast(world, cluster, { id, schedule: name })
    if (last === null || isMadeUp(world, cluster, last)) return []
    const planned = new Date(last.planned).toISOString().replace(':00.000Z', 'Z')
    const about = { cluster: cluster.name, host, planned, tries: last.attempts, message: last.message ?? '' }
    return [{ level: 'note', said: say('finding.no-snapshot', about), on: [] }]
  })
}
