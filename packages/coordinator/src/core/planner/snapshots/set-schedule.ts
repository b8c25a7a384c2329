import { type PlannerInput, type Rule, createMessage, serializeSchedules } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp } from '../cluster-state/api-up.ts'
import { needsEtcdMigration } from '../cluster-state/datastore.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { perMember, type HostDecision } from '../actions/per-member.ts'
import { hasCurrentClaim, isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { serverIndexOf } from './snapshot-servers.ts'
import { desiredSchedules } from './desired-schedules.ts'
import { isReachable } from '../cluster-state/freshness.ts'

/** A server gets its schedule once k3s is up. One that went offline while starting is waited for. */
const isReadyForSchedule = (input: PlannerInput, server: Member): boolean =>
  hasCurrentClaim(input, server) &&
  isRunningCurrentConfig(server) &&
  (server.own.k3s?.state === 'active' || !isReachable(input, server))

const decideHost = (input: PlannerInput, server: Member): HostDecision => {
  const schedules = desiredSchedules(input.spec, serverIndexOf(input, server.id))
  if (!isReadyForSchedule(input, server) || server.own.schedule === serializeSchedules(schedules)) return null
  const { name } = server
  const why =
    schedules.length === 0
      ? createMessage('why.schedule.none', { host: name })
      : createMessage('why.schedule', { host: name })
  return { action: makeAction(['schedule.set', server.id], { cluster: input.spec.cluster, schedules }, why) }
}

/**
 * Gives each running server the spec's snapshot schedules. It only writes a file, so no other rule waits for
 * it. A cluster that is migrating to etcd keeps its old schedules until then.
 */
export const setSnapshotSchedule: Rule = {
  independent: true,
  decide: (input) =>
    isApiUp(input) && !needsEtcdMigration(input)
      ? perMember(input, remainingMembersOf(input, 'server'), (server) => decideHost(input, server))
      : { kind: 'done' },
}
