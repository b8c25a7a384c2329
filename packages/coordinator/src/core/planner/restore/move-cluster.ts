import {
  type Action,
  createMessage,
  type PlannerInput,
  type ResolvedConfig,
  type Rule,
  type RuleResult,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { writeK3sConfigAction } from '../actions/config-action.ts'
import { decideForEachMember } from '../actions/rule-results.ts'
import { previousEtcdAddressOf } from '../cluster-state/host-state.ts'
import { firstServerOf, type Member, membersOf } from '../cluster-state/members.ts'
import { isSnapshotRestored } from '../requests.ts'

type Move = NonNullable<ResolvedConfig['move']>

/** The steps count as one change of the first server, so that all servers can stop together. */
const stop = ({ spec, resolved }: PlannerInput, { id }: Member, { log }: Move): Action => {
  const { incarnation, seed } = resolved
  const params = { cluster: spec.cluster, incarnation, seed, log }
  return { ...makeAction(['etcd.stop', id], params, createMessage('why.move.stop')), change: seed }
}

/**
 * k3s takes the new member's address from its config, which keeps the old incarnation until the data is
 * ready.
 */
const restore = (input: PlannerInput, firstServer: Member): Action => {
  const { id: seed, name: host, own } = firstServer
  const { incarnation } = input.resolved
  if (previousEtcdAddressOf(input, firstServer) !== null || own.drift.files !== undefined)
    return writeK3sConfigAction(input, firstServer, {
      incarnation: own.claim?.incarnation ?? incarnation - 1,
      seed,
      why: () => createMessage('why.config', { host }),
    })
  const params = { cluster: input.spec.cluster, incarnation, seed, datastore: 'etcd', fromLog: true } as const
  return makeAction(['k3s.restore', seed], params, createMessage('why.move.restore', { host }))
}

const decide = (input: PlannerInput, firstServer: Member, move: Move): RuleResult => {
  // The facts of a host don't show its next step while its data is being replaced.
  if (input.open.some(({ kind }) => kind === 'k3s.restore')) return { kind: 'done' }
  const running = membersOf(input, 'server').filter(
    ({ id, own }) => move.servers.includes(id) && own.etcdStopped !== input.resolved.incarnation,
  )
  return running.length > 0
    ? decideForEachMember(input, running, (server) => ({ action: stop(input, server, move) }))
    : decideForEachMember(input, [firstServer], () => ({ action: restore(input, firstServer) }))
}

/**
 * Stops a majority of a cluster whose addresses have changed, and restores it from the newest of their logs.
 * From there on, it comes up like any restored cluster.
 */
export const moveCluster: Rule = {
  independent: false,
  decide: (input) => {
    const { move } = input.resolved
    const firstServer = firstServerOf(input)
    return move === undefined || firstServer === undefined || isSnapshotRestored(input)
      ? { kind: 'done' }
      : decide(input, firstServer, move)
  },
}
