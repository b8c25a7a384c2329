// Brings the config that a plan starts from up to what the servers and etcd confirm, because a restored
// database may predate a replacement, a move or a restore. No single host's report changes it.
import { type HostId, nodeIpFromConfig, quorumOf, type ResolvedConfig } from '@drover/protocol'
import { hasVote } from '../../quorum/judge-quorum.ts'
import { incarnationOf } from './host-state.ts'
import { serverIdsOf } from './members.ts'
import type { ResolveInput } from './resolve-input.ts'
import {
  isAssignable,
  isSelectedAsServer,
  mayTakeRole,
  type RoleCandidate,
  roleCandidatesOf,
} from './role-candidate.ts'

type Reports = Pick<ResolveInput, 'spec' | 'view' | 'quorum'>

/** True if etcd's last member list doesn't have the host as a voter. */
export const isUnlisted = ({ quorum }: Pick<ResolveInput, 'quorum'>, id: HostId): boolean =>
  quorum !== undefined && quorum.listedAt !== null && !hasVote(quorum, id)

const nodeOf = ({ host: { own, measured } }: RoleCandidate): ResolvedConfig['node'][HostId] => {
  const ip = nodeIpFromConfig(own.config?.text ?? '') ?? ''
  const { addresses = [], defaultInterface } = measured?.value ?? {}
  return { ip, iface: addresses.find((one) => one.ip === ip)?.iface ?? defaultInterface ?? '' }
}

/**
 * Adds the hosts that etcd lists in place of recorded servers. A server gets the cluster's tokens, so that
 * takes a plan that a person reviews, and a spec that selects the host.
 */
const withReplacements = (input: ResolveInput, previous: ResolvedConfig): ResolvedConfig => {
  const { quorum, view, unasked, isRestore } = input
  const removed = serverIdsOf(previous.roles).filter((id) => isUnlisted(input, id))
  if (removed.length === 0 || unasked === true || isRestore === true) return previous
  const joined = roleCandidatesOf(view)
    .filter(({ id }) => previous.roles[id] === undefined && !isUnlisted(input, id))
    .filter(({ host }) => incarnationOf(host) === quorum?.incarnation && mayTakeRole(host, 'server'))
    .filter((one) => isAssignable(input, one) && isSelectedAsServer(input, one))
    .slice(0, removed.length)
  return {
    ...previous,
    roles: { ...previous.roles, ...Object.fromEntries(joined.map(({ id }) => [id, 'server'])) },
    node: { ...previous.node, ...Object.fromEntries(joined.map((one) => [one.id, nodeOf(one)])) },
  }
}

/**
 * Raises the incarnation to the newest, if a majority of the servers has that. A server with an older one
 * loses its data, so it must be no member of the newest etcd. Servers that are declared lost don't count.
 */
export const withConfirmedIncarnation = (
  input: Reports,
  config: ResolvedConfig,
  recorded = config,
): ResolvedConfig => {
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
    ahead.length >= quorumOf(serverIdsOf(recorded.roles).filter(isLeft).length) &&
    behind.every((id) => quorum?.incarnation === incarnation && isUnlisted(input, id))
  if (!isConfirmed) return config
  // The first server never joins another, so it has to have the data.
  const [seed = config.seed] = behind.includes(config.seed) ? ahead : []
  return { ...config, incarnation, seed }
}

export const withConfirmedServers = (input: ResolveInput): ResolveInput => {
  if (input.previous === null) return input
  const previous = withConfirmedIncarnation(input, withReplacements(input, input.previous), input.previous)
  return { ...input, previous, incarnation: Math.max(input.incarnation, previous.incarnation) }
}
