// A restored database catches up by itself once most servers confirm a member list. A plan can accept a restore
// or a move without that, because it may declare servers lost, and older Drover agents remember no list.
import { type HostId, quorumOf, type ResolvedConfig } from '@drover/protocol'
import { hasVote } from '../../quorum/judge-quorum.ts'
import { incarnationOf } from './host-state.ts'
import { serverIdsOf } from './members.ts'
import type { ResolveInput } from './resolve-input.ts'

type Reports = Pick<ResolveInput, 'spec' | 'view' | 'quorum'>

/** True if etcd's last member list doesn't have the host as a voter. */
export const isUnlisted = ({ quorum }: Pick<ResolveInput, 'quorum'>, id: HostId): boolean =>
  quorum !== undefined && quorum.listedAt !== null && !hasVote(quorum, id)

/**
 * Raises the incarnation to the newest, if a majority of the servers has that. A server with an older one
 * loses its data, so it must be no member of the newest etcd. Servers that are declared lost don't count.
 */
export const withConfirmedIncarnation = (input: Reports, config: ResolvedConfig): ResolvedConfig => {
  const { spec, view, quorum } = input
  const isLeft = (id: HostId): boolean => config.lost?.[id] === undefined
  const reportedBy = (id: HostId): number =>
    view.hosts[id]?.own.claim?.cluster === spec.cluster ? incarnationOf(view.hosts[id]) : 0
  const servers = serverIdsOf(config.roles).filter(isLeft)
  const incarnation = Math.max(0, ...servers.map(reportedBy))
  if (incarnation <= config.incarnation) return config
  const { ahead = [], behind = [] } = Object.groupBy(servers, (id) =>
    reportedBy(id) === incarnation ? 'ahead' : 'behind',
  )
  const isConfirmed =
    ahead.length >= quorumOf(servers.length) &&
    behind.every((id) => quorum?.incarnation === incarnation && isUnlisted(input, id))
  if (!isConfirmed) return config
  // The first server never joins another, so it has to have the data.
  const [seed = config.seed] = behind.includes(config.seed) ? ahead : []
  return { ...config, incarnation, seed }
}

export const withConfirmedServers = (input: ResolveInput): ResolveInput => {
  if (input.previous === null) return input
  const previous = withConfirmedIncarnation(input, input.previous)
  return { ...input, previous, incarnation: Math.max(input.incarnation, previous.incarnation) }
}
