import { createMessage, type Finding, type ResolvedConfig } from '@drover/protocol'
import { deadStraysOf, hasVote } from '../../quorum/judge-quorum.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { finding } from '../finding.ts'

/**
 * etcd takes no new member while a voter is down. No step removes a dead one that a restored database doesn't
 * know, so a join would only fail.
 */
export const checkStrayMembers = (input: ResolveInput, resolved: ResolvedConfig): readonly Finding[] => {
  const { quorum, spec, isRestore } = input
  if (quorum === undefined || isRestore === true) return []
  const servers = serverIdsOf(resolved.roles)
  if (servers.every((id) => hasVote(quorum, id) || resolved.leaving?.includes(id))) return []
  const nodes = servers.map((id) => resolved.node[id]?.name ?? hostNameOf(input, id))
  return deadStraysOf(quorum)
    .filter((node) => !nodes.includes(node))
    .map((node) => finding('fatal', createMessage('finding.stray-member', { cluster: spec.cluster, node })))
}
