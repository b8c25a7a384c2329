import { type Finding, createMessage } from '@drover/protocol'
import { finding } from '../finding.ts'
import type { Member } from '../cluster-state/members.ts'

/**
 * Reports two machines that share one host key. Until the operator decides which is the real host, its
 * actions are replaced by waits.
 */
export const checkClonedHost = ({ id, name, clone }: Member): readonly Finding[] =>
  clone === true ? [finding('asks', createMessage('finding.clone', { host: name }), [id])] : []
