import { type Action, type PlannerInput, type RequestId, type Message } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'

/** A snapshot's name and reason, and the user's request if there is one. */
export type SnapshotOptions = { readonly name: string; readonly why: Message; readonly request?: RequestId }

/**
 * Returns the online server that was already told to take this snapshot. The job stays with it, because a
 * second server would store different data under the same name, and a restore could pick either.
 */
export const serverTakingSnapshot = (input: PlannerInput, name: string): Member | undefined => {
  const hosts = input.open
    .filter((order) => order.kind === 'snapshot.take' && order.params.name === name)
    .map(({ host }) => host)
  return membersOf(input, 'server').find(({ id, online }) => hosts.includes(id) && online.value)
}

/** Builds the action that takes a snapshot of the datastore on a server. */
export const takeSnapshotAction = (
  input: PlannerInput,
  server: Member,
  { name, why, request }: SnapshotOptions,
): Action => {
  const params = {
    name,
    cluster: input.spec.cluster,
    incarnation: input.resolved.incarnation,
    datastore: isOnEtcd(input) ? ('etcd' as const) : ('sqlite' as const),
    ...(request === undefined ? {} : { request }),
  }
  return makeAction(['snapshot.take', (serverTakingSnapshot(input, name) ?? server).id], params, why)
}
