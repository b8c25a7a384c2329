import { Capability, createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import { remainingMembersOf } from '../cluster-state/members.ts'
import { agentTooOldFinding } from '../agent-support.ts'

/** An older Drover agent would store the settings and ignore them. */
export const checkWorkloadFailover = (input: PlannerInput): readonly Finding[] =>
  input.spec.workloadFailover === true
    ? remainingMembersOf(input, 'server')
        .filter(({ capability }) => capability < Capability.failover)
        .map((server) => agentTooOldFinding(server, createMessage('agent-too-old.workload-failover')))
    : []
