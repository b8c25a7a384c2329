import type { PlannerInput, Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { needsRestart } from '../actions/start-action.ts'
import {
  currentCredentialGeneration,
  DATASTORE_CREDENTIAL_KINDS,
  DATASTORE_CREDENTIALS,
  type DatastoreCredentialKind,
  desiredCredentialGeneration,
  nextCredentialGeneration,
} from '../desired-state/rotation.ts'
import { isApiUp, otherNonVoters, preferredServerOf } from '../cluster-state/servers.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { firstServerOf, type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { waitForApi, waitForOtherVoters } from '../waits/wait.ts'
import { decideForEachMember, type HostDecision } from '../actions/rule-results.ts'

const rotate = (input: PlannerInput, server: Member, what: DatastoreCredentialKind): HostDecision => {
  if (!isApiUp(input)) return waitForApi(server)
  const nonVoters = isOnEtcd(input) ? otherNonVoters(input, server.id) : []
  if (nonVoters.length > 0) return waitForOtherVoters(input, server, { nonVoters, code: 'wait.quorum' })
  const { spec, resolved } = input
  const params = {
    cluster: spec.cluster,
    incarnation: resolved.incarnation,
    what,
    to: nextCredentialGeneration(input, what),
  }
  return makeAction(['k3s.rotate', server.id], params, DATASTORE_CREDENTIALS[what].why)
}

/**
 * Rotates a credential in the datastore, from one server while all are up. The other servers get the new
 * value before any of them restarts, and all must have restarted with it before the next rotation stage
 * begins.
 */
export const rotateDatastoreCredential: Rule = {
  independent: false,
  decide: (input) => {
    const firstServer = firstServerOf(input)
    const what = DATASTORE_CREDENTIAL_KINDS.find(
      (kind) => currentCredentialGeneration(input, kind) !== desiredCredentialGeneration(input, kind),
    )
    if (firstServer === undefined || what === undefined) return { kind: 'done' }
    if (remainingMembersOf(input, 'server').some((server) => needsRestart(input, server)))
      return { kind: 'done' }
    return decideForEachMember(input, [preferredServerOf(input, firstServer)], (server) =>
      rotate(input, server, what),
    )
  },
}
