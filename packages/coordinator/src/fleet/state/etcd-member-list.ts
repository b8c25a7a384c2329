import {
  canonicalAddress,
  type EtcdFact,
  type HostFacts,
  type HostId,
  type HostView,
  isVotingByOwnReport,
  type ResolvedConfig,
  type StepParams,
} from '@drover/protocol'
import type { FleetState } from './fleet-state.ts'
import { isHostOnline, serverIdsIn } from './queries.ts'

/** The etcd member list as voters report it, by node address. Null if no voter reports one. */
export type EtcdMemberList = ReadonlyMap<string, ListedMember> | null

/** `owner` is the server that the member is named after, if any. */
type ListedMember = { readonly listed: HostFacts['listed']; readonly owner: HostId | undefined }

const PEER_URL_HOST = /^https?:\/\/(?:\[([^\]]+)\]|([^:/[\]]+)):[0-9]+$/

export const addressOfPeer = (peer: string): string => {
  const [, ipv6, ipv4] = PEER_URL_HOST.exec(peer) ?? []
  return canonicalAddress(ipv6 ?? ipv4 ?? '')
}

/** Whether an etcd member's peer URL points to this node address. */
export const isPeerAt = (peer: string, ip: string | undefined): boolean =>
  ip !== undefined && addressOfPeer(peer) === canonicalAddress(ip)

type MemberListReport = {
  readonly seenAt: number
  readonly claim: HostFacts['claim']
  readonly members: NonNullable<EtcdFact['members']>
}

/** Returns the etcd member list that a host reports, if it is a connected voter. */
const memberListReportOf = (state: FleetState, id: HostId): readonly MemberListReport[] => {
  const host = state.hosts.get(id)
  const facts = host?.facts ?? null
  if (host === undefined || facts === null || !isHostOnline(state, host)) return []
  const { etcd, claim } = facts.value.facts
  return etcd?.members && isVotingByOwnReport(etcd)
    ? [{ seenAt: facts.seenAt, claim, members: etcd.members }]
    : []
}

type MemberEntries = readonly (readonly [address: string, ListedMember])[]

/**
 * Returns the etcd members that were promoted to voter after a given time. A promotion step only succeeds
 * once etcd lists the voter, so its result is as reliable as the next status report and arrives sooner.
 */
const promotedSince = (
  state: FleetState,
  { roles, node }: Pick<ResolvedConfig, 'roles' | 'node'>,
  time: number,
): MemberEntries =>
  Object.keys(roles)
    .flatMap((host) => state.orders.where('host', host))
    .flatMap(({ kind, state, endedAt, change }) => {
      const ip = change === null ? undefined : node[change]?.ip
      const isNewer = kind === 'etcd.promote' && state.kind === 'done' && endedAt !== null && endedAt > time
      return isNewer && ip !== undefined
        ? [[canonicalAddress(ip), { listed: 'voter', owner: change ?? undefined }] as const]
        : []
    })

/** k3s names a member after its Node, with a random suffix. */
export const nodeNameOfMember = (member: string): string => member.replace(/-[\da-f]{8}$/, '')

/** A lost server has the name before its successor. */
export const serverNamedLike = (
  state: FleetState,
  { roles, node }: Pick<ResolvedConfig, 'roles' | 'node'>,
  member: string,
): HostId | undefined => {
  const name = nodeNameOfMember(member)
  const named = serverIdsIn(roles).filter((id) => (node[id]?.name ?? state.hosts.get(id)?.name) === name)
  return named.find((id) => state.live.get(id)?.online !== true) ?? named[0]
}

/**
 * Returns the newest etcd member list reported by a connected voter, or null if there is none. A voter with
 * data from before a restore counts last.
 */
export const etcdMemberListOf = (
  state: FleetState,
  resolved: Pick<ResolvedConfig, 'roles' | 'node'>,
): EtcdMemberList => {
  const reports = serverIdsIn(resolved.roles).flatMap((id) => memberListReportOf(state, id))
  const [newest] = reports.toSorted(
    (a, b) => (b.claim?.incarnation ?? 0) - (a.claim?.incarnation ?? 0) || b.seenAt - a.seenAt,
  )
  if (newest === undefined) return null
  const entries: MemberEntries = newest.members.map(({ name, peer, learner }) => [
    addressOfPeer(peer),
    { listed: learner ? 'learner' : 'voter', owner: serverNamedLike(state, resolved, name) },
  ])
  return new Map([...entries, ...promotedSince(state, resolved, newest.seenAt)])
}

/**
 * Returns the etcd membership of a host by its node address. Empty if no member list is known. After servers
 * have swapped addresses, the member there may be another's.
 */
export const etcdMembershipAt = (
  memberList: EtcdMemberList,
  ip: string | undefined,
  host: HostId,
): Pick<HostView['external'], 'listed'> => {
  if (memberList === null || ip === undefined) return {}
  const { listed = 'none', owner = host } = memberList.get(canonicalAddress(ip)) ?? {}
  return { listed: owner === host ? listed : 'none' }
}

export type EtcdVoters = NonNullable<StepParams<'k3s.start'>['voters']>

/**
 * Returns the etcd members of the other servers that last reported as voters with the cluster's current data.
 * Each server vouches only for itself, and only at its own address.
 */
export const otherEtcdVotersOf = (
  state: FleetState,
  { roles, node, incarnation }: Pick<ResolvedConfig, 'roles' | 'node' | 'incarnation'>,
  host: HostId,
): EtcdVoters =>
  serverIdsIn(roles).flatMap((id) => {
    const facts = state.hosts.get(id)?.facts?.value.facts
    if (id === host || facts?.k3s?.incarnation !== incarnation) return []
    return (facts.etcd?.members ?? [])
      .filter((member) => member.id === facts.etcd?.id && member.name !== '')
      .filter(({ peer }) => isPeerAt(peer, node[id]?.ip))
      .map(({ name, peer }) => ({ name, peer }))
  })
