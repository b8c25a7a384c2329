import {
  type Action,
  type HostId,
  isVotingMember,
  type Message,
  type PlannerInput,
  type RequestId,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { firstServerOf, isLeaving, type Member, membersOf } from '../cluster-state/members.ts'
import { anyServerHasSnapshot, unusedSnapshotName } from '../requests.ts'
import { currentDatastoreOf, isOnEtcd } from '../cluster-state/datastore.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'

/** A snapshot's name and reason, and the user's request if there is one. */
export type SnapshotOptions = { readonly name: string; readonly why: Message; readonly request?: RequestId }

/**
 * Returns the online server that already has an order for this snapshot. The job stays with it, because a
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
    datastore: currentDatastoreOf(input),
    ...(request === undefined ? {} : { request }),
  }
  return makeAction(['snapshot.take', (serverTakingSnapshot(input, name) ?? server).id], params, why)
}

/**
 * Returns the snapshot to take, or null if a server already has it. The name is `wanted`, with a suffix if an
 * earlier cluster's snapshot has that name.
 */
export const missingSnapshot = (
  input: PlannerInput,
  wanted: string,
  why: Message,
): SnapshotOptions | null => {
  const name = unusedSnapshotName(input, wanted)
  return anyServerHasSnapshot(input, name) ? null : { name, why }
}

/**
 * Returns the servers that can take a snapshot now, best first. On SQLite that is the first server, reachable
 * or not. On etcd it is every voter that Drover manages, with the leader last because it is the busiest.
 */
export const snapshotCapableServers = (input: PlannerInput): readonly Member[] => {
  const firstServer = firstServerOf(input)
  if (!isOnEtcd(input)) return firstServer === undefined ? [] : [firstServer]
  const leader = input.view.facts.leader?.value ?? null
  const voters = membersOf(input, 'server').filter(
    ({ membership, own }) => membership === 'voter' && isVotingMember(own.etcd) && own.claim !== null,
  )
  return [...voters.filter(({ id }) => id !== leader), ...voters.filter(({ id }) => id === leader)]
}

/** Returns a server's zero-based index among the remaining servers, in join order. */
export const serverIndexOf = (input: PlannerInput, id: HostId): number =>
  Math.max(
    0,
    membersOf(input, 'server')
      .filter((server) => !isLeaving(input, server.id) && nextRoleOf(input.resolved, server.id) === undefined)
      .findIndex((server) => server.id === id),
  )
