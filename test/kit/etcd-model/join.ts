import { type EtcdMember, nodeNameOfMember } from './member.ts'
import { ETCD_REFUSALS } from './refusals.ts'

export type JoiningServer = { readonly node: string; readonly name: string; readonly ip: string }

/**
 * Decides how a joining k3s reads the member list: it is already a `member` (as after an interrupted start),
 * another member has a `duplicate` node name, or it is `new` and asks to be added.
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
