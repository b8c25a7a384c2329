import { quorumOf } from '@drover/protocol'
import type { EtcdListMember } from '../../parse/etcd/members.ts'

/**
 * A request to remove the etcd member `id`, run on the member `self`. If `only` is `learner`, a voter must
 * not be removed.
 */
export type EtcdMemberRemoval = {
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
