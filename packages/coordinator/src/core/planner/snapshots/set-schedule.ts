import { type PlannerInput, type Rule, createMessage, serializeSchedules } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp } from '../cluster-state/api-up.ts'
import { needsEtcdMigration } from '../cluster-state/datastore.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { decideForEachMember, type HostDecision } from '../actions/per-member.ts'
import { hasCurrentClaim, isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { serverIndexOf } from './snapshot-servers.ts'
import { desiredSnapshotSchedules } from './desired-schedules.ts'
import { isReachable } from '../cluster-state/freshness.ts'

/**
 * True once k3s is up on the server with its current config. Also true if it went offline while starting, so
 * that the plan waits for it instead of finishing without its schedule.
 */
const isReadyForSchedule = (input: PlannerInput, server: Member): boolean =>
  hasCurrentClaim(input, server) &&
  isRunningCurrentConfig(server) &&
  (server.own.k3s?.state === 'active' || !isReachable(input, server))

const decideHost = (input: PlannerInput, server: Member): HostDecision => {
  const schedules = desiredSnapshotSchedules(input.spec, serverIndexOf(input, server.id))
  if (!isReadyForSchedule(input, server) || server.own.schedule === serializeSchedules(schedules)) return null
  const { name } = server
  const why =
    schedules.length === 0
      ? createMessage('why.schedule.none', { host: name })
      : createMessage('why.schedule', { host: name })
  return { action: makeAction(['schedule.set', server.id], { cluster: input.spec.cluster, schedules }, why) }
}

/**
 * Gives each running server the spec's snapshot schedules. It only writes a file, so nothing else waits for
 * it. A cluster that is about to migrate to etcd keeps its old schedules until it has.
 */
export const setSnapshotSchedule: Rule = {
  independent: true,
  decide: (input) =>
    isApiUp(input) && !needsEtcdMigration(input)
      ? decideForEachMember(input, remainingMembersOf(input, 'server'), (server) => decideHost(input, server))
      : { kind: 'done' },
}
