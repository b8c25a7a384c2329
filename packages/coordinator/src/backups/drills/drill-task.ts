import { rm } from 'node:fs/promises'
import { createMessage, DroverError, errorMessageOf, type Message } from '@drover/protocol'
import type { DrillRequest, DrillResult } from '@drover/protocol/backups'
import { pluralize } from '@drover/protocol/summary'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { type ActiveDrill, type DrillSource, drillStateOf } from './drill-state.ts'
import type { DrillRecord } from '../../store/setting-values.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { newId } from '../../system/ids.ts'
import type { Task } from '../../fleet/task.ts'
import { drillFolderOf, runDrill, skippedVerdict } from './run-drill.ts'
import { drillDueAt, drillSubjectOf } from './schedule.ts'
import { isEtcdFull, onlineServersOf } from './servers.ts'
import { backupsByCluster, findDrillSource, locationNameOf, requireDrillSource } from './sources.ts'
import { commit } from '../../fleet/commit.ts'
import { isDiskFault } from '../../store/is-disk-fault.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { describeHold } from '../../fleet/state/holds.ts'

const messageOf = (cluster: string, result: DrillResult): Message => {
  const { outcome, backup, location } = result
  const reason = result.reason ?? ''
  if (outcome === 'skipped') return createMessage('drill.skipped', { cluster, reason })
  if (outcome === 'failed') return createMessage('drill.failed', { cluster, backup, location, reason })
  const objects = pluralize(result.objects ?? 0, 'object')
  return createMessage('drill.passed', { cluster, backup, location, host: result.host ?? '', objects })
}

const recordAfter = (before: DrillRecord | undefined, last: DrillResult): DrillRecord => {
  if (last.outcome === 'passed') return { last, lastProved: last }
  return { lastProved: null, ...before, last, ...(last.outcome === 'failed' ? { unresolved: last } : {}) }
}

/**
 * Stores a drill's result with its event, and drops the records of deleted clusters. On a full disk the
 * result is kept in memory, so that the drill doesn't start again at once.
 */
export const recordDrillResult = (
  context: ChangeDeps,
  { uid, name }: ClusterRow,
  last: DrillResult,
): Promise<void> =>
  context.withLock(async () => {
    const { clusters } = context.state
    const drills = drillStateOf(context.state)
    const uids = new Set([...clusters.values()].map((cluster) => cluster.uid))
    if (!uids.has(uid)) return
    const record = recordAfter(drills.records.get(uid), last)
    const all = new Map([...drills.records].filter(([one]) => uids.has(one))).set(uid, record)
    const event = { at: last.at, cluster: name, host: last.host, run: null, said: messageOf(name, last) }
    await commit(context, {
      settings: [{ key: 'drills', value: Object.fromEntries(all) }],
      events: [event],
    }).catch((error: unknown) => {
      if (!isDiskFault(error)) throw error
    })
    drills.records.set(uid, record)
  })

const TASK_NAME = 'restore-drills'
/** Each drill downloads and decrypts a backup on the coordinator. */
const MAX_RUNNING = 3

const enqueue = (
  state: FleetState,
  { uid, name }: ClusterRow,
  about: { readonly source: DrillSource; readonly requestedBy: string },
): ActiveDrill => {
  const drill = { ...about, id: newId('req'), cluster: name, startedAt: null, order: null }
  drillStateOf(state).active.set(uid, drill)
  return drill
}

/** Queues a drill that a user asked for. If the same copy is being tested already, returns that drill. */
export const requestDrill = (
  state: FleetState,
  cluster: ClusterRow,
  { by, ...request }: DrillRequest & { readonly by: string },
): ActiveDrill => {
  const conflict = (reason: string, command: string): DroverError =>
    new DroverError('resource.conflict', `${reason}: try again once that has ended (drover ${command})`)
  const source = requireDrillSource(state, cluster, request)
  const active = drillStateOf(state).active.get(cluster.uid)
  if (active !== undefined) {
    const { backup, location } = drillSubjectOf(active)
    if (backup === source.backup.manifest.id && location === locationNameOf(source)) return active
    const same = `backup verify ${cluster.name} --backup ${backup} --from ${location}`
    throw conflict(`another restore drill of ${cluster.name} is running`, same)
  }
  if (!mayGoAhead(state, cluster.name, 'needs-rest'))
    throw new DroverError('resource.conflict', describeHold(state, cluster.name))
  if (state.tasks.get(TASK_NAME)?.state === 'held')
    throw conflict('the coordinator is holding back its work on backups', 'status')
  wakeTask(state, TASK_NAME)
  return enqueue(state, cluster, { source, requestedBy: by })
}

/** Queues as many of the due drills as can run, the longest overdue first. */
const enqueueDueDrills = ({ state, now }: Context): void => {
  const byCluster = backupsByCluster(state)
  const due = [...state.clusters.values()]
    .filter(
      (cluster) =>
        !drillStateOf(state).active.has(cluster.uid) && mayGoAhead(state, cluster.name, 'needs-rest'),
    )
    .map((cluster) => {
      const backups = byCluster.get(cluster.uid) ?? []
      return { cluster, backups, at: drillDueAt(state, cluster, { backups, now: now() }) ?? Infinity }
    })
    .filter(({ cluster, at }) => at <= now() && onlineServersOf(state, cluster).length > 0)
    .filter(({ cluster }) => !isEtcdFull(state, cluster))
    .toSorted((a, b) => a.at - b.at)
  for (const { cluster, backups } of due) {
    if (drillStateOf(state).active.size >= MAX_RUNNING) return
    const source = findDrillSource(state, backups, {})
    if (source !== undefined) enqueue(state, cluster, { source, requestedBy: 'drills' })
  }
}

/** Runs a drill and records its result, unless the coordinator stops or the cluster is deleted first. */
const complete = async (
  context: Context,
  [uid, drill]: readonly [string, ActiveDrill],
  signal: AbortSignal,
): Promise<void> => {
  const { state, now, log } = context
  const startedAt = now()
  drill.startedAt = startedAt
  try {
    const cluster = state.clusters.get(drill.cluster)
    if (cluster?.uid !== uid) return
    const verdict = await runDrill(context, { cluster, drill, signal }).catch((error: unknown) =>
      skippedVerdict(errorMessageOf(error)),
    )
    if (signal.aborted) return
    await recordDrillResult(context, cluster, {
      ...drillSubjectOf(drill),
      ...verdict,
      at: now(),
      durationMs: Math.round(now() - startedAt),
      recordedObjects: drill.source.snapshot.objects,
    })
    wakeTask(state, TASK_NAME)
  } catch (error) {
    log.warn({ cluster: drill.cluster, error }, "the result of a restore drill couldn't be stored")
  } finally {
    drillStateOf(state).active.delete(uid)
  }
}

/** The drills run on after the task has returned, so that a slow one doesn't delay those of other clusters. */
const startDrills = async (context: Context, signal: AbortSignal): Promise<void> => {
  const { active } = drillStateOf(context.state)
  const countRunning = (): number => [...active.values()].filter(({ startedAt }) => startedAt !== null).length
  // Removes what a killed coordinator has left.
  if (countRunning() === 0) await rm(drillFolderOf(context), { recursive: true, force: true })
  enqueueDueDrills(context)
  const waiting = [...active].filter(([, { startedAt }]) => startedAt === null)
  for (const entry of waiting.slice(0, MAX_RUNNING - countRunning())) void complete(context, entry, signal)
}

export const DRILL_TASK: Task = {
  name: TASK_NAME,
  summary: 'Starts the restore drills that are due or were asked for',
  everyMs: 60_000,
  atStart: true,
  heldAfterRestore: true,
  heldWhenSuperseded: true,
  run: startDrills,
}
