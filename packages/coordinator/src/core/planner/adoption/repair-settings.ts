import { type PlannerInput, type Rule, createMessage } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { type HostDecision, decideForEachMember } from '../actions/rule-results.ts'

const decideHost = ({ spec: { cluster } }: PlannerInput, { id, name, role, own }: Member): HostDecision => {
  const keys = own.config?.repairable
  if (keys === undefined) return null
  const why = createMessage('why.repair-settings', { host: name })
  return { action: makeAction(['k3s.repair-settings', id], { role, cluster, keys: [...keys] }, why) }
}

/** Repairs the settings that an earlier version of Drover damaged when it adopted a host. */
export const repairAdoptedSettings: Rule = {
  independent: false,
  decide: (input) =>
    decideForEachMember(input, remainingMembersOf(input), (member) => decideHost(input, member)),
}
