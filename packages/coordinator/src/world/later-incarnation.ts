import type { HostId, Settled } from '@drover/protocol'
import { deletionOf } from '../core/planner/requests.ts'
import type { Named } from './token-holders.ts'
import { openRequests, type World } from './world.ts'

/**
 * Returns the incarnation that a host reports for a cluster, or 0 if it isn't in that cluster. It is higher
 * than the database's if a snapshot was restored after the database backup was made.
 */
export const incarnationOn = ({ hosts }: World, cluster: string, host: HostId): number => {
  const claim = hosts.get(host)?.facts?.value.facts.claim
  return claim?.cluster === cluster ? claim.incarnation : 0
}

/**
 * Returns the resolved config with the later incarnation that all its servers report. All must agree, because
 * a server of an earlier incarnation would lose its data.
 */
export const withHostIncarnation = (world: World, { name, settled }: Named): Settled => {
  const servers = (Object.keys(settled.roles) as HostId[]).filter((id) => settled.roles[id] === 'server')
  const [incarnation = 0, ...others] = new Set(servers.map((id) => incarnationOn(world, name, id)))
  return others.length === 0 && incarnation > settled.incarnation ? { ...settled, incarnation } : settled
}

/**
 * Returns the incarnation to put in an order. An approved deletion applies to the cluster in any incarnation.
 */
export const orderIncarnation = (world: World, { name, settled }: Named, host: HostId): number => {
  const approved = world.known.approved.get(name)?.content.requests ?? []
  const requests = openRequests(world, name).filter(({ id }) => approved.includes(id))
  return Math.max(
    settled.incarnation,
    deletionOf({ requests }) === undefined ? 0 : incarnationOn(world, name, host),
  )
}
