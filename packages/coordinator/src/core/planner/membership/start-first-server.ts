import { isK3sRunning, type PlannerInput, type Rule, type RuleResult, type Wait } from '@drover/protocol'
import { isApiUp, startedServers } from '../cluster-state/servers.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { firstServerOf, type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hasCurrentClaim, isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { missingPrerequisites } from '../host-setup/start-prerequisites.ts'
import { ruleResult } from '../actions/rule-results.ts'
import { needsRestart, startK3sAction } from '../actions/start-action.ts'
import {
  waitEtcdVote,
  waitForApi,
  waitForMembershipRecord,
  waitForPrerequisites,
  waitIfUnreachable,
} from '../waits/wait.ts'
import { waitNodeReadyOrCni } from '../waits/wait-node.ts'
import { hasLostData } from '../cluster-state/host-state.ts'
import { needsRepair } from '../cluster-state/restart-reason.ts'
import { isBystander } from '../cluster-state/record.ts'
import { isRestoring } from '../requests.ts'

/**
 * Waits until every planned server reports that it has recorded its cluster and first server (its claim),
 * before the cluster is initialized. Servers added later do so before they join.
 */
const waitClaims = (input: PlannerInput, firstServer: Member): readonly Wait[] =>
  (firstServer.membership !== 'none' ? [firstServer] : remainingMembersOf(input, 'server')).flatMap(
    (server) =>
      waitIfUnreachable(input, server) ??
      (hasCurrentClaim(input, server) ? [] : waitForMembershipRecord(input, server)),
  )

const waitUp = (input: PlannerInput, firstServer: Member): readonly Wait[] => {
  if (!isApiUp(input)) return [waitForApi(firstServer)]
  if (isOnEtcd(input)) return firstServer.membership === 'voter' ? [] : [waitEtcdVote(firstServer)]
  return firstServer.external.node === 'ready' || firstServer.external.node === 'cordoned'
    ? []
    : [waitNodeReadyOrCni(input, firstServer)]
}

/** Once there are other etcd members, the first server is started and awaited like any of them. */
const isOneOfMany = (input: PlannerInput, firstServer: Member): boolean =>
  isOnEtcd(input) &&
  (hasLostData(input, firstServer) || (firstServer.membership !== 'none' && startedServers(input).length > 1))

const decide = (input: PlannerInput, firstServer: Member): RuleResult => {
  if (isOneOfMany(input, firstServer)) return { kind: 'done' }
  const claims = waitClaims(input, firstServer)
  if (claims.length > 0) return ruleResult([], claims)
  if (firstServer.own.k3s?.state === 'starting') return ruleResult([], [waitForApi(firstServer)])
  if (isRunningCurrentConfig(firstServer)) return ruleResult([], waitUp(input, firstServer))
  const missing = missingPrerequisites(input, firstServer)
  if (missing !== null) return ruleResult([], [waitForPrerequisites(input, firstServer, missing)])
  // The rules between this one and the restarts wait for a restored cluster's API.
  const isRestored = isRestoring(input) && !isK3sRunning(firstServer.own.k3s)
  return needsRestart(input, firstServer) && !isRestored
    ? { kind: 'done' }
    : ruleResult([startK3sAction(input, firstServer, false)], [])
}

/**
 * Initializes the cluster on the first server, once every planned server has recorded which server is first.
 * Then waits for its API, and for its Node to be Ready (SQLite) or its member to vote (etcd).
 */
export const startFirstServer: Rule = {
  independent: false,
  decide: (input) => {
    const firstServer = firstServerOf(input)
    // If the first server needs a repair, waiting for its API would hold back the restart that repairs it.
    return firstServer === undefined || isBystander(input, firstServer.id) || needsRepair(input, firstServer)
      ? { kind: 'done' }
      : decide(input, firstServer)
  },
}
