import { type PlanInput, type Rule, say, schedulesText } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp } from '../servers/api-up.ts'
import { isToGrow } from '../servers/datastore.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { perMember, type HostDecision } from './per-member.ts'
import { hasClaim, isRunning } from '../actions/prepared.ts'
import { placeOf } from '../servers/snapshot-servers.ts'
import { wantedSchedules } from '../actions/wanted-schedules.ts'
import { isReachable } from '../servers/facts.ts'

/** A server gets its schedule once k3s is up. One that went offline while starting is waited for. */
const isTime = (input: PlanInput, server: Member): boolean =>
  hasClaim(input, server) &&
  isRunning(server) &&
  (server.own.k3s?.state === 'active' || !isReachable(input, server))

const decideHost = (input: PlanInput, server: Member): HostDecision => {
  const schedules = wantedSchedules(input.spec, placeOf(input, server.id))
  if (!isTime(input, server) || server.own.schedule === schedulesText(schedules)) return null
  const { name } = server
  const why =
    schedules.length === 0 ? say('why.schedule.none', { host: name }) : say('why.schedule', { host: name })
  return { action: makeAction(['schedule.set', server.id], { cluster: input.spec.cluster, schedules }, why) }
}

/**
 * Gives each running server the spec's snapshot schedules. It only writes a file, so no other rule waits for
 * it. A cluster that is migrating to etcd keeps its old schedules until then.
 */
export const setSchedule: Rule = {
  independent: true,
  decide: (input) =>
    isApiUp(input) && !isToGrow(input)
      ? perMember(input, stayersOf(input, 'server'), (server) => decideHost(input, server))
      : { kind: 'done' },
}
