// A restore takes the datastore's revision back, and a watch from the old revision gets neither events nor an
// error. So every kubelet and container that has seen the old cluster stops. Servers do that in the steps that
// replace their data, and agents in a step of their own.
import {
  type Action,
  Capability,
  createMessage,
  type Finding,
  type PlannerInput,
  type Rule,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { perMemberRule } from '../actions/rule-results.ts'
import { firstServerOf, type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { preRestoreAgentsOf } from '../cluster-state/old-pods.ts'
import { finding } from '../finding.ts'

/** The step takes no vote from etcd, so it isn't a change that the planned fault tolerance could forbid. */
export const stopPodsAction = ({ spec, resolved }: PlannerInput, { id, name }: Member): Action => ({
  ...makeAction(
    ['k3s.stop-pods', id],
    { cluster: spec.cluster, incarnation: resolved.incarnation, seed: resolved.seed },
    createMessage('why.stop-pods', { host: name }),
  ),
  change: null,
})

/** Stops k3s and its pods on the agents after a restore, also on those that return later. */
export const stopPreRestoreAgents: Rule = perMemberRule(preRestoreAgentsOf, stopPodsAction)

/** Says what a restore restarts, and what it doesn't. */
export const checkRestarts = (input: PlannerInput): readonly Finding[] => {
  const { id, name: host = '' } = firstServerOf(input) ?? {}
  const isTooOld = id !== undefined && (input.view.hosts[id]?.capability ?? Infinity) < Capability.heldWork
  return [
    ...(remainingMembersOf(input).some(({ own }) => own.k3s?.wasActive === true)
      ? [finding('note', createMessage('finding.restore-restarts'))]
      : []),
    isTooOld
      ? finding('asks', createMessage('finding.restore-repeats', { host }), [id])
      : finding('note', createMessage('finding.restore-holds')),
  ]
}
