import { type EtcdMember, nodeOf } from './member.ts'
import { REFUSALS } from './refusals.ts'

export type Joiner = { readonly node: string; readonly name: string; readonly ip: string }

/**
 * Decides how a joining k3s reads the member list: it is already a `member` (as after an interrupted start),
 * another member has a `duplicate` node name, or it is `new` and asks to be added.
 */
export const joinBy = (
  members: readonly Pick<EtcdMember, 'name' | 'ip'>[],
  { node, name, ip }: Joiner,
): 'member' | 'duplicate' | 'new' => {
  if (members.some((member) => member.name !== name && nodeOf(member.name) === node)) return 'duplicate'
  return members.some((member) => member.ip === ip && (member.name === name || member.name === ''))
    ? 'member'
    : 'new'
}

const WAITED: readonly string[] = [
  REFUSALS.tooManyLearners.message,
  REFUSALS.unhealthy.message,
  REFUSALS.tooFewStarted.message,
]

/** True if a joining k3s retries a second after this refusal. Any other refusal makes it exit. */
export const isWaitedOut = (message: string): boolean => WAITED.includes(message)
