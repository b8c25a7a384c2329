import { type EtcdMember, nodeNameOfMember } from './member.ts'
import { ETCD_REFUSALS } from './refusals.ts'

export type JoiningServer = { readonly node: string; readonly name: string; readonly ip: string }

/**
 * Classifies a joining k3s server from the etcd member list. `member`: it is already listed, as after an
 * interrupted start. `duplicate`: another member has its node name. `new`: it asks to be added.
 */
export const classifyJoin = (
  members: readonly Pick<EtcdMember, 'name' | 'ip'>[],
  { node, name, ip }: JoiningServer,
): 'member' | 'duplicate' | 'new' => {
  if (members.some((member) => member.name !== name && nodeNameOfMember(member.name) === node))
    return 'duplicate'
  return members.some((member) => member.ip === ip && (member.name === name || member.name === ''))
    ? 'member'
    : 'new'
}

const RETRYABLE: readonly string[] = [
  ETCD_REFUSALS.tooManyLearners.message,
  ETCD_REFUSALS.unhealthy.message,
  ETCD_REFUSALS.tooFewStarted.message,
]

/** True if a joining k3s retries a second after this refusal. Any other refusal makes it exit. */
export const isRetryableJoinError = (message: string): boolean => RETRYABLE.includes(message)
