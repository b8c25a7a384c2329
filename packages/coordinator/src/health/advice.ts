// Collects what decides whether a cluster accepts a remedy, and tries the remedies of its messages.
import {
  type ClusterOverview,
  compareNames,
  type Message,
  once,
  REMEDIES,
  remedyFor,
  type Time,
} from '@drover/protocol'
import { fillAdvice, fillRemedy, type Remedy } from '@drover/protocol/health'
import { newestBackupAt } from '../backups/catalog/cluster-backups.ts'
import { hasRestorePoint } from '../backups/snapshots/restore-candidates.ts'
import { confirmedNodeLookup } from '../clusters/confirmed-node.ts'
import { readEtcdCluster } from '../clusters/etcd/read-cluster.ts'
import { buildPlannerInput } from '../clusters/planner-input.ts'
import type { Quorum } from '../core/quorum/judge-quorum.ts'
import { remedyForLoss } from '../core/health/loss-remedy.ts'
import { type ClusterWork, tryRemedy } from '../core/health/try-remedy.ts'
import { membersWithPendingChange } from '../core/planner/rotation/check-rotation.ts'
import { clusterActivityOf } from '../fleet/state/activity.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { continuationNow } from '../fleet/state/holds.ts'
import { hasNewNodeAddress } from '../fleet/state/new-addresses.ts'
import { observedClusterOf } from '../fleet/state/observed-cluster.ts'
import { isHostOnline, memberHostsOf, recentRunsOf } from '../fleet/state/queries.ts'
import { quorumOfCluster } from '../fleet/state/quorum.ts'
import { findJoinedSuccessor } from '../fleet/state/reinstalled-hosts.ts'
import { isAbsenceExpected } from '../hosts/sessions/expected-absence.ts'
import { isUnreachable } from '../hosts/sessions/reconnecting.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { findApplyError } from './try-apply.ts'
import { hostsWithUnknownRevision } from '../fleet/state/applied-revisions.ts'

const membersOf = (
  state: FleetState,
  cluster: ClusterRow,
  { quorum, now }: { quorum: Quorum; now: Time },
) => {
  const { roles } = cluster.resolved
  const nodeOf = confirmedNodeLookup(state, cluster, observedClusterOf(state, cluster))
  const isRunning = (host: HostRow): boolean =>
    quorum.state === 'held' && (quorum.standings.get(host.id) === 'voting' || nodeOf(host) === 'ready')
  const isLost = (host: HostRow): boolean =>
    isUnreachable(state, host.id, now) && !isAbsenceExpected(state, host.id, now) && !isRunning(host)
  const presenceOf = (host: HostRow) => {
    if (isHostOnline(state, host)) return 'connected'
    return isLost(host) || findJoinedSuccessor(state, host) !== undefined ? 'lost' : 'away'
  }
  return memberHostsOf(state, roles)
    .map(
      (host) =>
        ({
          id: host.id,
          name: host.name,
          role: roles[host.id] ?? 'agent',
          presence: presenceOf(host),
          isGivenUp: cluster.resolved.lost?.[host.id] !== undefined,
          isBare: host.facts?.value.facts.k3s === null,
          hasMoved: hasNewNodeAddress(cluster.resolved, host),
        }) as const,
    )
    .toSorted((a, b) => compareNames(a.name, b.name))
}

/** Adds the result of trying a message's remedy to its arguments. */
const withTrial = (message: Message, work: () => ClusterWork): Message => {
  const { remedy } = REMEDIES.get(message.code) ?? {}
  const trial = remedy && tryRemedy(fillRemedy(remedy, message.args), work())
  return trial === undefined ? message : { ...message, args: { ...message.args, ...trial } }
}

const readWork = (state: FleetState, cluster: ClusterRow, now: Time): ClusterWork => {
  const context = { state, now: () => now }
  const quorum = quorumOfCluster(state, cluster, now)
  const members = membersOf(state, cluster, { quorum, now })
  const work: ClusterWork = {
    cluster: cluster.name,
    quorum,
    members,
    isBox: cluster.resolved.template !== undefined && members.length === 1,
    isSpecOutdated: hostsWithUnknownRevision(state, cluster).length > 0,
    run: state.runs.get(cluster.name),
    activity: clusterActivityOf(state, cluster.name),
    hasSnapshot: once(
      () => newestBackupAt(state, cluster, now) !== null || hasRestorePoint(context, cluster),
    ),
    hasPendingChange: () =>
      membersWithPendingChange(buildPlannerInput(context, cluster.name, cluster)).length > 0,
    continuationOf: (id) => {
      const run = recentRunsOf(state, cluster.name).find((one) => one.id === id)
      return run && continuationNow(state, run)
    },
    isDefragHeld: () => {
      const { isChanging, isFull } = readEtcdCluster(state, cluster, now)
      return isChanging && !isFull
    },
    findSpecObstacle: once(() => {
      const error = findApplyError(state, cluster, now)
      const tried = error && withTrial(error, () => ({ ...work, findSpecObstacle: () => undefined }))
      return (tried && remedyFor(tried)) ?? undefined
    }),
  }
  return work
}

/** Tries remedies on a cluster as it is at one time. Nothing is read until one is tried. */
export const createAdviser = (state: FleetState, cluster: ClusterRow, now: Time) => {
  const work = once(() => readWork(state, cluster, now))
  const format = (remedy: Remedy): string => fillAdvice('{remedy}', { remedy }, tryRemedy(remedy, work()))
  return {
    tryRemedy: (remedy: Remedy) => tryRemedy(remedy, work()),
    advise: (message: Message): Message => withTrial(message, work),
    /** Returns the command line for a remedy, or what must come first. */
    format,
    ifLost: (): ClusterOverview['ifLost'] => {
      const loss = remedyForLoss(work())
      if (loss === null) return undefined
      return { hosts: [...loss.hosts], command: format(loss.remedy) }
    },
  }
}

export type Adviser = ReturnType<typeof createAdviser>
