// Decides whether a user can go on after a run: the Nodes are Ready, k3s's components run, and DNS answers.
import type { Condition } from '@drover/protocol'
import type { ConditionInput, MemberInput } from './input.ts'
import { isFalse, isTrue, type Verdict } from './verdict.ts'

/** Each of these needs the ones before it. */
const AWAITED: readonly Condition['type'][] = ['NodeReady', 'ComponentsAvailable', 'DNSReachable']

/** A run excuses faults for a while after its end, which is just when a command has to see them. */
export const withoutExcuses = (input: ConditionInput): ConditionInput =>
  input.isRunOpen
    ? input
    : {
        ...input,
        isChanging: false,
        isChangingAllHosts: false,
        members: input.members.map((member) => ({ ...member, isChanging: false })),
      }

/** A run goes on without the hosts that are away, and so does its user, as long as a server is left. */
const reasonsOfAbsence = (members: readonly MemberInput[]): readonly string[] =>
  members.some(({ role, reachable }) => role === 'server' && isTrue(reachable))
    ? members.flatMap(({ reachable }) =>
        isFalse(reachable) || reachable.reason === 'PoweredOff' ? reachable.reason : [],
      )
    : []

type Entry = {
  readonly type: Condition['type']
  readonly verdict: Verdict
  readonly mute: object | undefined
}

/**
 * Takes the conditions that aren't True. Returns those that keep the cluster from being ready, and the root
 * cause of the first. A muted condition is a fault that the user has accepted.
 */
export const findObstacles = <T extends Entry>(
  entries: readonly T[],
  { members }: ConditionInput,
): { readonly awaited: readonly T[]; readonly root: T | undefined } => {
  const accepted = new Set([
    ...reasonsOfAbsence(members),
    ...entries.flatMap(({ mute, verdict }) => (mute === undefined ? [] : verdict.reason)),
  ])
  const awaited = AWAITED.flatMap((type) =>
    entries
      .filter((one) => one.type === type && one.mute === undefined)
      .filter(({ verdict }) => !accepted.has(verdict.causedBy ?? ''))
      .toSorted((a, b) => Number(isFalse(b.verdict)) - Number(isFalse(a.verdict))),
  )
  const [first] = awaited
  const cause = entries.find(
    ({ verdict }) => verdict.causedBy === undefined && verdict.reason === first?.verdict.causedBy,
  )
  return { awaited, root: cause ?? first }
}
