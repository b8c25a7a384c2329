import { createMessage, type Finding } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { isNodePasswordUnknown } from '../cluster-state/restart-reason.ts'
import { finding } from '../finding.ts'

/** Reports a rejected node password that Drover can't restore. */
export const checkNodePassword = (member: Member): readonly Finding[] =>
  isNodePasswordUnknown(member)
    ? [finding('asks', createMessage('finding.node-password', { host: member.name }), [member.id])]
    : []
