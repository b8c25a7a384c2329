import { type LiveCluster, parseCron, plannedAfter, wallClockOf } from '@drover/protocol'
import type { Context } from '../context.ts'
import { restorePointOf } from '../loop/choose-snapshot.ts'
import { datastoreIn } from '../loop/judge-snapshots.ts'
import { onceFor } from '../once-for.ts'
import { changeOf } from '../show/outline.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { readForecast } from '../store/forecasts.ts'
import type { RunRow } from '../store/runs.ts'
import { newestBackupAt } from '../world/backups.ts'
import type { World } from '../world/world.ts'
import { type Seen, votesOf } from './live-members.ts'

const snapshotDueAt = onceFor(({ spec: { snapshots }, createdAt }: ClusterRow): number | null => {
  if (snapshots === false) return null
  const [cron, clock] = [parseCron(snapshots.schedule), wallClockOf(snapshots.timeZone)]
  return cron === null || clock === null ? null : plannedAfter(cron, clock, createdAt)
})

const liveRun = (run: RunRow | undefined): LiveCluster['run'] => {
  if (run === undefined || (run.endedAt !== null && run.state.kind !== 'failed')) return null
  const { id, forecast, state, startedAt, planned = 0 } = run
  const done = Object.values(run.attempts).reduce((sum, attempts) => sum + attempts.done, 0)
  return {
    id,
    forecast,
    state: state.kind,
    said: 'said' in state ? state.said : null,
    done,
    planned,
    startedAt,
  }
}

/**
 * Returns the hosts that differ from the spec. Steps for one-off requests, such as snapshots, don't count.
 * Returns null if there is no round or a fatal finding stopped it.
 */
const differing = ({ plans, hosts }: World, cluster: string): LiveCluster['differs'] => {
  const plan = plans.get(cluster)
  if (plan === undefined || plan.findings.some(({ level }) => level === 'fatal')) return null
  const steps = plan.actions.filter(({ params }) => !('request' in params))
  return [...new Set(steps.flatMap(({ host }) => hosts.get(host)?.name ?? []))]
}

/** Builds the overview entry of a plan that awaits approval. Returns null if the plan can't be approved. */
export const livePlan = async (context: Context, forecast: string): Promise<LiveCluster['pending']> => {
  const row = await readForecast(context.db, forecast)
  if (row === null) return null
  const { does, isFatal } = await changeOf(context, row)
  return isFatal ? null : { forecast, does, since: row.created_at }
}

/** Builds a cluster's entry in the live overview. */
export const liveCluster = async (
  context: Context,
  seen: Seen,
  pending: LiveCluster['pending'],
): Promise<LiveCluster> => {
  const { row, shown } = seen
  return {
    name: row.name,
    datastore: datastoreIn(context, row),
    createdAt: row.createdAt,
    votes: votesOf(seen),
    restorePoint: (await restorePointOf(context, row))?.snapshot.at ?? null,
    backupAt: newestBackupAt(context.world, row, seen.now),
    snapshotDueAt: snapshotDueAt(row),
    nextSnapshots: shown.schedules.flatMap(({ host, name, nextAt, offsetS }) =>
      name === 'snapshot' && nextAt !== null ? [{ host, at: nextAt + offsetS * 1000 }] : [],
    ),
    run: liveRun(context.world.runs.get(row.name)),
    pending,
    differs: differing(context.world, row.name),
    waits: shown.waits,
    findings: shown.findings,
  }
}
