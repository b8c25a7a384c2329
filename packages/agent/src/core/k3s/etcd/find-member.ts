import { parseAddress } from '@drover/protocol'
import type { EtcdListMember } from '../../parse/etcd/members.ts'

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
  const [wanted, has] = [parseAddress(ip), parseAddress(six ?? four ?? '')]
  return wanted !== null && has !== null && wanted.family === has.family && wanted.value === has.value
}

/** k3s names an etcd member after its Node plus eight hex digits. A member has no name until it has started. */
const nameMatchesNode = ({ name }: EtcdListMember, node: string): boolean =>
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
