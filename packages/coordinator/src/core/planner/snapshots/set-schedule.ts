import {
  type ClusterSpec,
  createMessage,
  datastoreOf,
  type PlannerInput,
  type Rule,
  type Schedule,
  serializeSchedules,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp } from '../cluster-state/servers.ts'
import { needsEtcdMigration } from '../cluster-state/datastore.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { decideForEachMember, type HostDecision } from '../actions/rule-results.ts'
import { hasCurrentClaim, isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { serverIndexOf } from './snapshot-actions.ts'
import { isReachable } from '../cluster-state/freshness.ts'

/** The maximum random delay of a snapshot, so that a site's clusters don't all write in the same minute. */
const JITTER_S = 300

/**
 * Staggers the snapshots of etcd servers by their index: in six slots ten minutes apart, or twenty seconds
 * apart for schedules more frequent than hourly.
 */
const offsetS = (isHourly: boolean, serverIndex: number): number =>
  isHourly ? (serverIndex % 6) * 600 : (serverIndex % 3) * 20

/**
 * Returns the snapshot schedules for the server with this zero-based index. Empty if the spec disables
 * snapshots.
 */
export const desiredSnapshotSchedules = (
  spec: Pick<ClusterSpec, 'snapshots' | 'datastore' | 'servers'>,
  serverIndex: number,
): Schedule[] => {
  const { snapshots } = spec
  if (snapshots === false) return []
  const { schedule: cron, timeZone, keep } = snapshots
  // A schedule that fires several times an hour must not be delayed past its next run.
  const isHourly = /^\d+ /.test(cron)
  const datastore = datastoreOf(spec)
  const offset = datastore === 'etcd' ? offsetS(isHourly, serverIndex) : 0
  return [
    {
      name: 'snapshot',
      cron,
      timeZone,
      ...(offset === 0 ? {} : { offsetS: offset }),
      jitterS: isHourly ? JITTER_S : 0,
      kind: 'snapshot.take',
      params: { datastore },
      keep,
    },
  ]
}

/**
 * True once k3s is up on the server with its current config. Also true if the server went offline while k3s
 * was starting, so that the plan waits for the server instead of finishing without its schedule.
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
  return makeAction(['schedule.set', server.id], { cluster: input.spec.cluster, schedules }, why)
}

/**
 * Gives each running server the spec's snapshot schedules. The step only writes a file, so no other rule
 * waits for it. A cluster that is about to migrate to etcd keeps its old schedules until the migration is
 * done.
 */
export const setSnapshotSchedule: Rule = {
  independent: true,
  decide: (input) =>
    isApiUp(input) && !needsEtcdMigration(input)
      ? decideForEachMember(input, remainingMembersOf(input, 'server'), (server) => decideHost(input, server))
      : { kind: 'done' },
}
