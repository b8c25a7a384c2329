// Before a run drains or wipes a leaving host, this finds the claims that are on it now, and starts their moves.
import {
  createMessage,
  errorMessageOf,
  type Evacuation,
  type EvacuationCheck,
  formatNameList,
  type HostId,
  type PlannerInput,
  type RequestParams,
  type StepParams,
} from '@drover/protocol'
import { retiringHostsOf } from '../../core/planner/cluster-state/retiring-hosts.ts'
import { EVACUATION_WAIT_KEY } from '../../core/planner/maintenance/evacuate-hosts.ts'
import { hasPendingStages } from '../../core/planner/restore/restore-volumes.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { openRunOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RunRow } from '../../store/runs.ts'
import { requireRepository } from '../volumes/back-up-set.ts'
import { readClaimGroups } from '../volumes/claim-groups.ts'
import { readUnreadyWorkloads } from '../volumes/inspect-claim.ts'
import { readClaims } from '../volumes/read-claims.ts'
import { volumeProgressOf } from '../volumes/run-progress.ts'
import type { VolumeJob } from '../volumes/run-step.ts'
import { volumesOf } from '../volumes/volume-state.ts'
import { chooseMoves, describeStuckClaims } from './choose-moves.ts'
import { findUnseenCopies } from './new-copies.ts'

type Obstacle = EvacuationCheck['obstacle']

/** `run` is the run as it was when the check began. */
type StoredCheck = Pick<EvacuationCheck, 'at' | 'obstacle'> & { readonly run: RunRow }

const RECHECK_MS = 3_000

const checksOf = defineFeatureState(() => new Map<string, StoredCheck>(), { onClusterDeleted: deleteKey })

/** Counts the finished steps that may have changed what is on a host, or have taken a while. */
const countChanges = ({ attempts }: RunRow, host: HostId): number =>
  Object.entries(attempts)
    .filter(([actionKey]) =>
      actionKey.startsWith('node.drain@') || actionKey.startsWith('etcd.remove@')
        ? (stepParamsOf({ actionKey }) as StepParams<'node.drain' | 'etcd.remove'>).member === host
        : actionKey.startsWith('volume.bind@'),
    )
    .reduce((sum, [, { done }]) => sum + done, 0)

const currentCheckOf = (state: FleetState, cluster: ClusterRow, run: RunRow): EvacuationCheck | null => {
  const check = checksOf(state).get(cluster.name)
  if (check?.run.id !== run.id) return null
  const unchanged = retiringHostsOf(cluster.resolved).filter(
    (id) => countChanges(check.run, id) === countChanges(run, id),
  )
  return { at: check.at, obstacle: check.obstacle, unchanged }
}

/** Returns what a round of a run needs to know about the volumes of its leaving hosts. */
export const evacuationInputOf = (
  context: Pick<Context, 'state'>,
  cluster: ClusterRow,
  run: RunRow | null,
): Pick<PlannerInput, 'evacuating'> =>
  run === null || retiringHostsOf(cluster.resolved).length === 0
    ? {}
    : { evacuating: { run: run.id, check: currentCheckOf(context.state, cluster, run) } }

/** Returns the moves that the cluster's open run has begun, and hasn't finished. */
export const unfinishedEvacuationOf = (
  state: FleetState,
  name: string,
): RequestParams<'restore-volumes'> | undefined => {
  const { evacuation } = state.clusters.get(name)?.resolved ?? {}
  const run = openRunOf(state, name)
  if (run === null || evacuation?.run !== run.id || clusterActivityOf(state, name) === 'scheduled')
    return undefined
  return hasPendingStages(evacuation.moves, volumeProgressOf(run)) ? evacuation.moves : undefined
}

const hasDrained = ({ attempts }: RunRow): boolean =>
  Object.entries(attempts).some(([actionKey, { done }]) => actionKey.startsWith('node.drain@') && done > 0)

/**
 * Other workloads may be clients of the moved ones, so they are awaited too, but only until a drain. A
 * workload with a pod on every Node, such as CoreDNS, then lacks one until the Node is deleted.
 */
const findUnreadyClients = async (
  { context, cluster }: VolumeJob,
  run: RunRow,
  { unreadyBefore }: Evacuation,
): Promise<readonly string[]> => {
  if (unreadyBefore === undefined || hasDrained(run)) return []
  const workloads = (await readUnreadyWorkloads(context, cluster))?.names
  if (workloads === undefined) throw new Error('no server lists the workloads')
  return workloads.filter((name) => !unreadyBefore.includes(name))
}

const findUnready = async (job: VolumeJob, run: RunRow, done: Evacuation): Promise<Obstacle> => {
  const { context, cluster } = job
  const { awaitedClaims } = done
  const { discardedClaims = [] } = cluster.resolved
  const groups = await readClaimGroups(context, cluster, { claims: awaitedClaims, hosts: [] })
  const pods = groups
    .filter(({ claims }) => claims.some((claim) => awaitedClaims.includes(claim)))
    .filter(({ claims }) => !claims.some((claim) => discardedClaims.includes(claim)))
    .flatMap(({ unready }) => unready ?? [])
  const clients = await findUnreadyClients(job, run, done)
  const problems = pods.length > 0 ? pods : clients.map((name) => `${name} isn't ready`)
  const reason = createMessage('wait.evacuation.unready', { problem: formatNameList(problems) })
  return problems.length === 0 ? null : { kind: 'unready', reason }
}

/** Returns the moves that are needed, or else what keeps the hosts from being wiped. */
const examine = async (job: VolumeJob, run: RunRow): Promise<Evacuation | Obstacle> => {
  const { context, cluster } = job
  await readClaims(context, cluster)
  const error = volumesOf(context.state, cluster).read?.error ?? null
  if (error !== null) throw new Error(error)
  const chosen = await chooseMoves({ ...job, openRepository: requireRepository, isJoining: () => false })
  const [stuck] = describeStuckClaims(chosen.stuck)
  if (stuck !== undefined)
    return {
      kind: 'stuck',
      reason: createMessage('wait.evacuation.stuck', { ...stuck, cluster: cluster.name }),
    }
  if (chosen.evacuation !== undefined) return chosen.evacuation
  const { evacuation: done } = cluster.resolved
  const unready = done?.run === run.id ? await findUnready(job, run, done) : null
  // This comes last, so that the wipe follows it at once.
  const unseen = await findUnseenCopies(job)
  return unseen === null ? unready : { kind: 'unseen', reason: unseen }
}

const beginMoves = ({ context, cluster: { name } }: VolumeJob, run: RunRow, evacuation: Evacuation) =>
  context.withLock(async () => {
    const cluster = context.state.clusters.get(name)
    checksOf(context.state).delete(name)
    if (cluster === undefined || openRunOf(context.state, name)?.id !== run.id) return
    const resolved = { ...cluster.resolved, evacuation: { ...evacuation, run: run.id } }
    await commit(context, { clusters: [{ ...cluster, resolved }] })
  })

const checkHosts = async (job: VolumeJob, run: RunRow): Promise<void> => {
  const { context, cluster } = job
  const found = await examine(job, run).catch((error: unknown): Obstacle => ({
    kind: 'unread',
    reason: createMessage('wait.evacuation.unread', { why: errorMessageOf(error) }),
  }))
  if (found !== null && 'moves' in found) await beginMoves(job, run, found)
  else checksOf(context.state).set(cluster.name, { at: context.now(), run, obstacle: found })
  context.wake(cluster.name)
}

export const awaitsEvacuationCheck = (state: FleetState, cluster: string): boolean =>
  state.plans.get(cluster)?.waits.some(({ key }) => key.startsWith(EVACUATION_WAIT_KEY)) === true

/** Returns the volume task's work for a run that waits for a check, or null. */
export const evacuationWork = (job: VolumeJob): (() => Promise<void>) | null => {
  const { state, now } = job.context
  const { name } = job.cluster
  const cluster = state.clusters.get(name)
  const run = openRunOf(state, name)
  if (cluster === undefined || run === null || !awaitsEvacuationCheck(state, name)) return null
  // The waits are those of the last round, which may be from before the moves began.
  if (unfinishedEvacuationOf(state, name) !== undefined) return null
  const sinceCheckMs = Math.abs(now() - (checksOf(state).get(name)?.at ?? 0))
  return sinceCheckMs < RECHECK_MS ? null : () => checkHosts({ ...job, cluster }, run)
}
