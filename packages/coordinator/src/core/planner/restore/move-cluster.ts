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
import { decideForEachMember, decideForMember } from '../actions/rule-results.ts'
import { isFirstServerBehindMove, previousEtcdAddressOf } from '../cluster-state/host-state.ts'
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
 * Writes the first server's config if needed, and then restores the server from its etcd log. The config
 * comes first, because k3s takes the new member's address from it. The host keeps its old restore generation
 * (incarnation) until the data is ready.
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
  // While a host's data is being replaced, its facts can't be used to decide the next step.
  if (input.open.some(({ kind }) => kind === 'k3s.restore')) return { kind: 'done' }
  const running = membersOf(input, 'server').filter(
    ({ id, own }) => move.servers.includes(id) && own.etcdStopped !== input.resolved.incarnation,
  )
  return running.length > 0
    ? decideForEachMember(input, running, (server) => stop(input, server, move))
    : decideForMember(input, firstServer, restore(input, firstServer))
}

/**
 * Stops a majority of the servers of a cluster whose addresses have changed, and restores the cluster from
 * the newest of their etcd logs. The cluster then comes up like any restored cluster.
 */
export const moveCluster: Rule = {
  independent: false,
  decide: (input) => {
    const { move } = input.resolved
    const firstServer = firstServerOf(input)
    return move === undefined ||
      firstServer === undefined ||
      isSnapshotRestored(input) ||
      isFirstServerBehindMove(input)
      ? { kind: 'done' }
      : decide(input, firstServer, move)
  },
}
