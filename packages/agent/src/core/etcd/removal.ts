import { quorumOf } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../json.ts'
import { nameMatchesNode } from './membership.ts'
import type { EtcdListMember } from './responses.ts'

/** An entry in the member list that etcd serves to its peers. IDs are left out, because JSON rounds them. */
export type EtcdPeer = Omit<EtcdListMember, 'id'>

const PeerListSchema = z.lazy(() =>
  z.array(
    z.object({
      name: z.string().default(''),
      peerURLs: z.array(z.string()),
      isLearner: z.boolean().default(false),
    }),
  ),
)

/** Parses the response to /members at a peer URL. Returns null if it is invalid. */
export const parseEtcdPeers = (text: string): readonly EtcdPeer[] | null =>
  parseJsonAs(PeerListSchema, text)?.map(({ name, peerURLs, isLearner }) => ({
    name,
    peer: peerURLs[0] ?? '',
    learner: isLearner,
  })) ?? null

/**
 * True if the member may be this server's, which is named `own`. The suffix of the name is ignored, because
 * k3s picks a new suffix if it loses its name file.
 */
export const mayBeOwnMember = (member: Pick<EtcdPeer, 'name'>, own: string): boolean =>
  member.name === own || nameMatchesNode(member, own.replace(/-[0-9a-f]{8}$/, ''))

export type RemovalEvidence = {
  /** The name of this server's member. */
  readonly own: string
  /** The names of voters that the coordinator knows. A restore renames every member. */
  readonly known: readonly string[]
  /** The member list of each peer that responded, by its URL. */
  readonly lists: ReadonlyMap<string, readonly EtcdPeer[]>
}

/** `unknown` means that too few voters of this cluster responded. */
export type RemovalVerdict = 'removed' | 'listed' | 'unknown'

/**
 * Decides whether a server's etcd member was removed. Each list is one member's local view, which may be from
 * before this server joined, or from the other side of a restore. So a quorum of the current cluster's voters
 * must have responded, and none of them may list the server.
 */
export const judgeRemoval = ({ own, known, lists }: RemovalEvidence): RemovalVerdict => {
  const current = new Map([...lists].filter(([, list]) => list.some(({ name }) => known.includes(name))))
  const views = [...current.values()]
  if (views.flat().some((member) => mayBeOwnMember(member, own))) return 'listed'
  const hasQuorum = (list: readonly EtcdPeer[]): boolean => {
    const voters = list.filter(({ learner }) => !learner)
    return voters.filter(({ peer }) => current.has(peer)).length >= quorumOf(voters.length)
  }
  return views.length > 0 && views.every(hasQuorum) ? 'removed' : 'unknown'
}
