import type { Cluster, HostId, LiveCluster, Said } from '@drover/protocol'
import { isActive } from '../core/run/run.ts'
import { describe } from '../show/forecast.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { isVoting, toldBy } from '../world/etcd-told.ts'
import { membersOf, type World } from '../world/world.ts'
import type { Part } from './live-host.ts'

type Member = Cluster['members'][number]

/** A cluster's stored row and its API view at a point in time. */
export type Seen = {
  readonly world: World
  readonly row: ClusterRow
  readonly shown: Cluster
  readonly now: number
}

/**
 * Returns true while a run is active. Disruptions that it causes on purpose aren't reported as problems
 * unless the run needs attention.
 */
const isWorkedOn = ({ world, row }: Seen): boolean => {
  const run = world.runs.get(row.name)
  return run !== undefined && isActive(run)
}

/** Returns the step that each host is currently running. */
export const stepsAtWork = ({ orders }: World): ReadonlyMap<HostId, Said> =>
  new Map(
    [...orders.values()]
      .filter(({ endedAt, state }) => endedAt === null && state.kind !== 'abandoned')
      .map(({ host, kind, actionKey }) => [
        host,
        describe(kind, JSON.parse(actionKey.slice(actionKey.indexOf('#') + 1))),
      ]),
  )

/**
 * Counts the voting servers, how many are up, and how many are needed. An unreachable SQLite server counts as
 * up, because nothing indicates otherwise.
 */
export const votesOf = (seen: Seen): LiveCluster['votes'] => {
  const { etcd, members } = seen.shown
  const isSpared = (name: string | null): boolean =>
    isWorkedOn(seen) && members.some(({ host, online }) => host === name && online)
  if (etcd === null || etcd.voters === 0) {
    const servers = members.filter(
      ({ role, k3s }) => role === 'server' && k3s !== 'none' && k3s !== 'unknown',
    )
    const up = servers.filter(({ host, online, k3s }) => !online || k3s === 'active' || isSpared(host)).length
    const of = etcd === null ? Math.min(1, servers.length) : servers.length
    return { of, up: Math.min(of, up), needed: Math.min(of, Math.floor(of / 2) + 1) }
  }
  const up = etcd.members.filter(
    ({ member, healthy, host }) => member === 'voter' && (healthy === true || isSpared(host)),
  )
  return { of: etcd.voters, up: Math.max(etcd.healthy, up.length), needed: etcd.quorum }
}

const NODES = {
  ready: 'ready',
  cordoned: 'ready',
  notReady: 'notReady',
  absent: null,
  unknown: null,
} as const

/** Returns each member host's role, etcd status and current step, as its cluster sees them. */
export const partsOf = (seen: Seen, steps: ReadonlyMap<HostId, Said>): ReadonlyMap<HostId, Part> => {
  const { world, row, shown, now } = seen
  const ids = new Map(membersOf(world, row.settled.roles).map(({ name, id }) => [name, id]))
  const isToldOf = shown.members.some(({ role, online, stale }) => role === 'server' && online && !stale)
  const areAsked = toldBy(world, row, now).some((told) => isVoting(told) && told.peers !== null)
  const inEtcd = ({ host, online }: Member) => {
    const own = shown.etcd?.members.find((member) => member.host === host)
    if (own === undefined) return { member: null, leads: false, reached: null }
    const reached = (online && isWorkedOn(seen)) || (own.healthy ?? (areAsked ? false : null))
    return { member: own.member, leads: own.leader, reached }
  }
  return new Map(
    shown.members.flatMap((member) => {
      const id = ids.get(member.host)
      if (id === undefined) return []
      const { reached, ...etcd } = inEtcd(member)
      const others = { node: isToldOf ? NODES[member.node] : null, reached }
      return [
        [
          id,
          {
            cluster: row.name,
            role: member.role,
            ip: member.ip,
            ...etcd,
            others,
            does: steps.get(id) ?? null,
          },
        ],
      ]
    }),
  )
}
