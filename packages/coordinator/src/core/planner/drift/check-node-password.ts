import { createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { nodeNameOf } from '../cluster-state/name-of.ts'
import { isNodePasswordUnknown } from '../cluster-state/restart-reason.ts'
import { finding } from '../finding.ts'

/** Reports a rejected node password that Drover can't restore. */
export const checkNodePassword = (input: PlannerInput, member: Member): readonly Finding[] =>
  isNodePasswordUnknown(member)
    ? [
        finding('asks', createMessage('finding.node-password', { host: nodeNameOf(input, member.id) }), [
          member.id,
        ]),
      ]
    : []
