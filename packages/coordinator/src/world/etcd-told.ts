import { type EtcdFact, type HostId, saysItVotes, STALE_AFTER, type ToldFacts } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { isHeard, type World } from './world.ts'

/** A server's report on its etcd member. */
export type Told = {
  readonly host: HostRow
  readonly etcd: EtcdFact
  readonly peers: ToldFacts['peers']
  readonly seenAt: number
  readonly isFresh: boolean
}

/** Returns the etcd reports of a cluster's servers, newest first. */
export const toldBy = (world: World, { settled }: ClusterRow, now: number): readonly Told[] =>
  Object.entries(settled.roles)
    .flatMap(([id, role]) => {
      const host = world.hosts.get(id as HostId)
      const etcd = host?.facts?.value.facts.etcd ?? null
      if (role !== 'server' || host === undefined || host.facts === null || etcd === null) return []
      const { seenAt, value } = host.facts
      return [
        {
          host,
          etcd,
          peers: value.facts.peers,
          seenAt,
          isFresh: isHeard(world, host) && now - seenAt <= STALE_AFTER.host,
        },
      ]
    })
    .toSorted((a, b) => b.seenAt - a.seenAt)

/** Whether a fresh report says that the server's etcd member is a voter. */
export const isVoting = ({ etcd, isFresh }: Told): boolean => isFresh && saysItVotes(etcd)

/**
 * Returns true if a voting member can reach this etcd member, otherwise null. An unreachable Drover agent
 * doesn't mean that etcd is down.
 */
export const heardByOthers = (told: readonly Told[], id: string): true | null =>
  told.some((one) => isVoting(one) && one.peers?.includes(id) === true) || null
