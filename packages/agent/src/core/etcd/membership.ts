import { type EtcdFact, isVotingByOwnReport, parseAddress, quorumOf } from '@drover/protocol'
import type { EtcdListMember } from './responses.ts'

/** Identifies a server in the etcd member list by its Node name and node IP. */
export type EtcdServerIdentity = { readonly node: string; readonly ip: string }

/** The result of looking up a server's etcd member. It is `ambiguous` if more than one member matches. */
export type EtcdMemberLookup =
  | { readonly is: 'absent'; readonly message: string }
  | { readonly is: 'ambiguous'; readonly message: string }
  | { readonly is: 'learner'; readonly id: string; readonly peer: string }
  | { readonly is: 'voter'; readonly id: string }

const PEER_HOST_PATTERN = /^https?:\/\/(?:\[([^\]]+)\]|([^:/[\]]+)):[0-9]+$/

const hasPeerAddress = ({ peer }: EtcdListMember, ip: string): boolean => {
  const [, six, four] = PEER_HOST_PATTERN.exec(peer) ?? []
  const wanted = parseAddress(ip)
  const has = parseAddress(six ?? four ?? '')
  return wanted !== null && has !== null && wanted.family === has.family && wanted.value === has.value
}

/** k3s names an etcd member after its Node plus eight hex digits. A member has no name until it has started. */
export const nameMatchesNode = ({ name }: Pick<EtcdListMember, 'name'>, node: string): boolean =>
  name === '' || (name.startsWith(`${node}-`) && /^[0-9a-f]{8}$/.test(name.slice(node.length + 1)))

/**
 * Finds a server's etcd member: the one at its IP that is either unnamed or named after its Node. Multiple
 * matches are reported as ambiguous.
 */
export const findEtcdMember = (
  members: readonly EtcdListMember[],
  { node, ip }: EtcdServerIdentity,
): EtcdMemberLookup => {
  const atAddress = members.filter((member) => hasPeerAddress(member, ip))
  const [found, another] = atAddress.filter((member) => nameMatchesNode(member, node))
  if (another !== undefined)
    return {
      is: 'ambiguous',
      message: `two etcd members have the address ${ip}: ${atAddress.map(({ id, name }) => `${id} (${name})`).join(', ')}`,
    }
  if (found?.learner === true) return { is: 'learner', id: found.id, peer: found.peer }
  if (found !== undefined) return { is: 'voter', id: found.id }
  const [other] = atAddress
  return {
    is: 'absent',
    message:
      other === undefined
        ? `there is no etcd member at ${ip} yet`
        : `the etcd member at ${ip} is ${other.name}, which doesn't belong to ${node}`,
  }
}

/**
 * A request to remove the etcd member `id`, run on the member `self`. If `only` is `learner`, a voter must
 * not be removed.
 */
type EtcdMemberRemoval = {
  readonly id: string
  readonly self: string
  readonly only: 'learner' | 'any'
}

/** Returns why an etcd member can't be removed safely, including the quorum numbers, or null if it can. */
export const checkMemberRemoval = (
  members: readonly EtcdListMember[],
  { id, self, only }: EtcdMemberRemoval,
): string | null => {
  const target = members.find((member) => member.id === id)
  if (target === undefined || target.learner) return null
  if (only === 'learner') return 'its member is a voter, and this order may only remove a learner'
  if (id === self) return "a member can't remove itself"
  const rest = members.filter((member) => member.id !== id && !member.learner)
  const started = rest.filter(({ name }) => name !== '').length
  const quorum = quorumOf(rest.length)
  return started >= quorum
    ? null
    : `that would leave ${String(started)} of ${String(rest.length)} voters running, and quorum needs ${String(quorum)}`
}

/** Returns why a host's etcd member doesn't count as a healthy voter, or null if it does. */
export const notVotingReason = (etcd: EtcdFact | null): string | null => {
  if (etcd === null) return "its etcd isn't responding yet"
  if (etcd.member === 'learner') return 'its etcd member is still a learner, not a voter'
  if (etcd.leader === null) return "its etcd member doesn't know a leader"
  return isVotingByOwnReport(etcd) ? null : "its etcd member reports that it's unhealthy"
}
