import { type PlanInput, quorumOf, type Rule, say } from '@drover/protocol'
import { isOnEtcd } from '../servers/datastore.ts'
import { promoterOf, votelessBeside } from '../servers/in-turn.ts'
import { drainAction, type Leave, removeMemberAction, uninstallAction } from '../actions/leave-actions.ts'
import { isLeaving, type Member, membersOf, seedOf, stayersOf } from '../servers/members.ts'
import type { HostDecision } from './per-member.ts'
import { holdsAnything } from '../servers/left-on-host.ts'
import { ruleResult } from './rule-result.ts'
import { inLeaving, waitMember, waitReach } from '../waits/wait.ts'
import { waitQuorum } from '../waits/wait-quorum.ts'
import { elsewhere, isListed, tidyUp, waitSeen } from './tidy-up.ts'
import { isReachable } from '../servers/facts.ts'

/** Counts the voting members, including the leaving one. */
const votersOf = (input: PlanInput): number =>
  membersOf(input, 'server').filter(
    ({ membership, heard }) => heard.listed === 'voter' || membership === 'voter',
  ).length

/**
 * True if stopping the member first would lose quorum or leave no margin. Its vote counts until it is
 * removed, and another host may fail meanwhile.
 */
const goesFirst = (input: PlanInput, leaver: Member): boolean => {
  if (!isOnEtcd(input) || !isListed(leaver) || leaver.membership !== 'voter') return false
  const voting = membersOf(input, 'server').filter((server) => server.membership === 'voter').length
  return voting - 1 <= quorumOf(votersOf(input))
}

/** A Node is cordoned before its pods are evicted, and its kubelet must keep running until the drain ends. */
const isToDrain = ({ open }: PlanInput, { id, heard: { node } }: Member): boolean =>
  node === 'ready' ||
  open.some(({ key, change, endedAt }) => key.startsWith('node.drain@') && change === id && endedAt === null)

/**
 * Returns the non-voting servers that block this removal. A server that is no longer an etcd member isn't
 * blocked.
 */
const missingVotes = (input: PlanInput, { id, role, heard }: Member): readonly Member[] =>
  role === 'server' && isOnEtcd(input) && heard.listed !== 'none' ? votelessBeside(input, id) : []

/** Decides the next removal step while k3s is still installed on the host. */
const takeOff = (leave: Leave): HostDecision => {
  const { input, leaver } = leave
  const unreached = waitReach(input, leaver)
  if (unreached !== null) return { wait: inLeaving(unreached) }
  const silent = missingVotes(input, leaver)
  if (silent.length > 0) return { wait: waitQuorum(input, leaver, { silent, code: 'wait.quorum.leave' }) }
  if (leaver.heard.node === undefined && leaver.own.k3s?.wasActive === true)
    return elsewhere(leave, { wait: waitSeen(leave) })
  if (isToDrain(input, leaver)) return elsewhere(leave, { action: drainAction(leave) })
  if (!goesFirst(input, leaver)) return { action: uninstallAction(leave) }
  return elsewhere(leave, {
    action: removeMemberAction(
      leave,
      'any',
      say('why.etcd.remove.first', { host: leaver.name, voters: votersOf(input) }),
    ),
  })
}

const decideHost = (leave: Leave): HostDecision =>
  holdsAnything(leave.leaver, leave.input.spec.cluster) ? takeOff(leave) : tidyUp(leave)

/** Picks a tenth of the agents, at least one. Agents whose removal has begun come first. */
const agentsNow = (input: PlanInput): readonly Member[] => {
  const leavers = byProgress(input, 'agent')
  const here = leavers.filter(
    (leaver) => isReachable(input, leaver) || !holdsAnything(leaver, input.spec.cluster),
  )
  const now = here.slice(0, Math.max(1, Math.ceil(stayersOf(input, 'agent').length / 10)))
  return [...now, ...leavers.filter((leaver) => !here.includes(leaver))]
}

const progressOf = (input: PlanInput, leaver: Member): number => {
  if (!holdsAnything(leaver, input.spec.cluster)) return 0
  if (leaver.heard.node === 'cordoned' || !isListed(leaver)) return 1
  return leaver.online.value ? 2 : 3
}

const byProgress = (input: PlanInput, role: Member['role']): readonly Member[] =>
  membersOf(input, role)
    .filter(({ id }) => isLeaving(input, id))
    .toSorted((a, b) => progressOf(input, a) - progressOf(input, b))

/**
 * Removes the hosts that left the spec: agents a tenth at a time, and servers one by one while all remaining
 * servers vote.
 */
export const removeMembers: Rule = {
  independent: false,
  decide: (input) => {
    const leavers = [...agentsNow(input), ...byProgress(input, 'server').slice(0, 1)]
    const seed = seedOf(input)
    if (leavers.length === 0 || seed === undefined) return { kind: 'done' }
    const decisions = leavers.map((leaver) => {
      const by = isOnEtcd(input) ? promoterOf(input, leaver.id) : seed
      return by === undefined ? { wait: waitMember(seed) } : decideHost({ input, leaver, by })
    })
    return ruleResult(
      decisions.flatMap((decision) => (decision !== null && 'action' in decision ? [decision.action] : [])),
      decisions.flatMap((decision) => (decision !== null && 'wait' in decision ? [decision.wait] : [])),
    )
  },
}
