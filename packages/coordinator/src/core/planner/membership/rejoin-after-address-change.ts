import { createMessage, type PlannerInput, type Rule, type RuleResult } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isListedInEtcd, removeEtcdMemberAction } from './removal.ts'
import { missingSnapshot, takeSnapshotAction } from '../snapshots/snapshot-actions.ts'
import { otherNonVoters, pickEtcdChangeServer } from '../cluster-state/servers.ts'
import { isLeaving, type Member, membersOf } from '../cluster-state/members.ts'
import { previousEtcdAddressOf } from '../cluster-state/host-state.ts'
import { waitEtcdVote } from '../waits/wait.ts'
import { decideForEachMember, decideForMember } from '../actions/rule-results.ts'

/** A report from the middle of `etcd.leave` can show no data, but still that k3s was active. */
const hasLeftEtcd = ({ own: { k3s } }: Member): boolean =>
  k3s?.datastore !== 'etcd' && k3s?.wasActive !== true

const decide = (input: PlannerInput, movedServer: Member, had: string): RuleResult => {
  const by = pickEtcdChangeServer(input, movedServer.id)
  const [nonVoter] = otherNonVoters(input, movedServer.id).filter(
    (server) => previousEtcdAddressOf(input, server) === null,
  )
  if (by === undefined || nonVoter !== undefined)
    return decideForEachMember(input, [nonVoter ?? movedServer], waitEtcdVote)
  const { spec, resolved } = input
  const why = createMessage('why.moved', {
    host: movedServer.name,
    had,
    ip: resolved.node[movedServer.id]?.ip ?? '',
  })
  const name = `before-move-${had.replaceAll(/[.:]+/g, '-')}-${String(resolved.incarnation)}`
  const snapshot = missingSnapshot(input, name, why)
  if (snapshot !== null) return decideForMember(input, by, takeSnapshotAction(input, by, snapshot))
  if (hasLeftEtcd(movedServer))
    return decideForMember(input, by, removeEtcdMemberAction({ input, leaver: movedServer, by }, 'any', why))
  const params = { cluster: spec.cluster, incarnation: resolved.incarnation, ip: had }
  return decideForMember(input, movedServer, makeAction(['etcd.leave', movedServer.id], params, why))
}

/**
 * An etcd member can't change its address in place. After a snapshot, the server leaves etcd and another
 * server removes its member. It then joins like a new server, unless it is leaving the cluster.
 */
export const rejoinAfterAddressChange: Rule = {
  independent: false,
  decide: (input) => {
    const [first] = membersOf(input, 'server')
      .filter((server) => !isLeaving(input, server.id) || isListedInEtcd(server))
      .flatMap((server) => {
        const had = previousEtcdAddressOf(input, server)
        return had === null ? [] : [decide(input, server, had)]
      })
    return first ?? { kind: 'done' }
  },
}
