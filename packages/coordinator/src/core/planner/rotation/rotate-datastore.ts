import type { PlannerInput, Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { needsRestart } from '../actions/start-action.ts'
import {
  DATASTORE_CREDENTIAL_KINDS,
  type DatastoreCredentialKind,
  DATASTORE_CREDENTIALS,
  nextCredentialGeneration,
  currentCredentialGeneration,
  desiredCredentialGeneration,
} from '../desired-state/rotated-credentials.ts'
import { isApiUp, preferredServerOf } from '../cluster-state/api-up.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { otherNonVoters } from '../cluster-state/join-order.ts'
import { type Member, firstServerOf, remainingMembersOf } from '../cluster-state/members.ts'
import { waitForApi } from '../waits/wait.ts'
import { waitForOtherVoters } from '../waits/wait-quorum.ts'
import { type HostDecision, decideForEachMember } from '../actions/per-member.ts'

const rotate = (input: PlannerInput, server: Member, what: DatastoreCredentialKind): HostDecision => {
  if (!isApiUp(input)) return { wait: waitForApi(server) }
  const nonVoters = isOnEtcd(input) ? otherNonVoters(input, server.id) : []
  if (nonVoters.length > 0)
    return { wait: waitForOtherVoters(input, server, { nonVoters, code: 'wait.quorum' }) }
  const { spec, resolved } = input
  const params = {
    cluster: spec.cluster,
    incarnation: resolved.incarnation,
    what,
    to: nextCredentialGeneration(input, what),
  }
  return { action: makeAction(['k3s.rotate', server.id], params, DATASTORE_CREDENTIALS[what].why) }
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
