import {
  type Action,
  createMessage,
  hasCredentialGenerations,
  type Message,
  type PlannerInput,
  type RequestOfKind,
  type Rule,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { writeK3sConfigAction } from '../actions/config-action.ts'
import { previousEtcdAddressOf } from '../cluster-state/host-state.ts'
import { firstServerOf, type Member } from '../cluster-state/members.ts'
import { unreachableOldMembersOf } from '../cluster-state/old-members.ts'
import { installBinaryAction } from '../host-setup/install-binary.ts'
import { ruleResult, decideForMember } from '../actions/rule-results.ts'
import { hasSnapshot, isSnapshotRestored, restoreRequestOf } from '../requests.ts'
import { credentialGenerationsFor, desiredCredentialGeneration } from '../desired-state/rotation.ts'
import { foldersToHide } from './rebind-claims.ts'
import { waitForPreRestoreMembers } from './unreachable-members.ts'
import { currentDatastoreOf } from '../cluster-state/datastore.ts'

/**
 * True while the host that a cluster is restored onto has anything left of its k3s agent. An interrupted
 * uninstall leaves the claim, which still names the lost first server.
 */
const isStillAgent = ({ id, own: { k3s, claim } }: Member, { params }: RequestOfKind<'restore'>): boolean =>
  k3s === null ? params.onto === id && claim !== null && claim.seed !== id : k3s.role === 'agent'

/**
 * Returns the next step that frees a k3s agent's host for the server. It is uninstalled as in a role change,
 * but only once it has the backup. There is no API to drain it, and its Node comes back with the snapshot.
 */
const takeDownAgentAction = (
  input: PlannerInput,
  member: Member,
  request: RequestOfKind<'restore'>,
): Action => {
  const { id, name: host } = member
  const { fetch } = request.params
  if (fetch !== undefined && !hasSnapshot(input, member, fetch.name))
    return makeAction(
      ['snapshot.fetch', id],
      { snapshot: fetch, request: request.id, onAgent: true },
      createMessage('why.snapshot.fetch.agent', { host }),
    )
  return makeAction(
    ['k3s.uninstall', id],
    { role: 'agent', cluster: input.spec.cluster, rejoins: true, keepsBinary: true },
    createMessage('why.restore-onto', { host }),
  )
}

/**
 * Returns the action that gives the first server the k3s binary or config that the snapshot needs, or null if
 * it has both. The config is written if the host is new to the cluster, has lost its files or its address, or
 * its token can't decrypt the snapshot. It carries the previous restore generation (incarnation), because the
 * new one would mark the restore as done.
 */
const prepare = (input: PlannerInput, firstServer: Member): Action | null => {
  const isMember =
    firstServer.own.claim?.cluster === input.spec.cluster &&
    firstServer.own.drift.files === undefined &&
    previousEtcdAddressOf(input, firstServer) === null
  const held = credentialGenerationsFor(input, 'server', desiredCredentialGeneration)
  if (isMember && hasCredentialGenerations(held, firstServer.own.config?.held))
    return installBinaryAction(input, firstServer)
  const incarnation = input.resolved.incarnation - 1
  const why = (): Message =>
    isMember
      ? createMessage('why.config.snapshot-token', { host: firstServer.name })
      : createMessage('why.config', { host: firstServer.name })
  const asServer = { ...firstServer, role: 'server' as const }
  const options = { incarnation, seed: firstServer.id, why, held }
  return installBinaryAction(input, firstServer) ?? writeK3sConfigAction(input, asServer, options)
}

/** If the host no longer has the snapshot, it is fetched from the backup first. */
const restore = (input: PlannerInput, firstServer: Member, request: RequestOfKind<'restore'>): Action => {
  const { cluster } = input.spec
  const { incarnation } = input.resolved
  const { fetch, snapshot, sha256 } = request.params
  const { id } = request
  if (fetch !== undefined && !hasSnapshot(input, firstServer, fetch.name)) {
    return makeAction(
      ['snapshot.fetch', firstServer.id],
      { snapshot: fetch, request: id },
      createMessage('why.snapshot.fetch', { host: firstServer.name }),
    )
  }
  const params = {
    snapshot,
    sha256,
    cluster,
    incarnation,
    seed: firstServer.id,
    datastore: currentDatastoreOf(input),
    request: id,
    stopsPods: true as const,
    ...foldersToHide(input),
  }
  return makeAction(
    ['k3s.restore', firstServer.id],
    params,
    createMessage('why.restore', { who: request.askedBy }),
  )
}

/** A k3s agent gets its binary first, so that no download can fail after it has been taken down. */
const nextAction = (input: PlannerInput, firstServer: Member, request: RequestOfKind<'restore'>): Action =>
  isStillAgent(firstServer, request)
    ? (installBinaryAction(input, firstServer) ?? takeDownAgentAction(input, firstServer, request))
    : (prepare(input, firstServer) ?? restore(input, firstServer, request))

/** While a host is being uninstalled, its facts can't be used to decide the next step. */
const isBeingUninstalled = ({ open }: PlannerInput, { id }: Member): boolean =>
  open.some(({ kind, host }) => kind === 'k3s.uninstall' && host === id)

/**
 * Replaces the first server's data with the requested snapshot. Other planner rules are suspended until that
 * is done, and then bring the cluster back up. On etcd the other members keep running meanwhile, so a bad
 * snapshot loses nothing.
 */
export const restoreSnapshotRule: Rule = {
  independent: false,
  decide: (input) => {
    const request = restoreRequestOf(input)
    const firstServer = firstServerOf(input)
    if (request === undefined || firstServer === undefined || isSnapshotRestored(input))
      return { kind: 'done' }
    const absent = waitForPreRestoreMembers(unreachableOldMembersOf(input, request))
    if (absent.length > 0) return ruleResult([], absent)
    if (isBeingUninstalled(input, firstServer)) return { kind: 'done' }
    return decideForMember(input, firstServer, nextAction(input, firstServer, request))
  },
}
