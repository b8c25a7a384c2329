import type { ClusterOverview } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { restorePointOf } from '../../backups/snapshots/choose-snapshot.ts'
import { currentDatastoreOf } from '../../backups/snapshots/restore-candidates.ts'
import { firstSnapshotDueAt } from '../findings/snapshots.ts'
import { summarizePlanChanges } from '../../clusters/plans/plan-outline.ts'
import { readPlanRow } from '../../store/plans.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { newestBackupAt } from '../../backups/catalog/cluster-backups.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { type Adviser, createAdviser } from '../advice.ts'
import { type ObservedCluster, votingStatusOf } from './membership.ts'
import { drillStateOf } from '../../backups/drills/drill-state.ts'
import { continuationNow } from '../../fleet/state/holds.ts'
import type { RunRow } from '../../store/runs.ts'
import { awaitsPerson } from '../../core/run/activity.ts'
import { powerOfCluster } from '../../fleet/state/activity.ts'
import { openRunOf } from '../../fleet/state/queries.ts'
import { returnedAtOf } from '../../fleet/state/absences.ts'
import { offlineAllowanceOf, SETTLING_MS } from '../../core/run/absence.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now'>

/** Only its steps tell whether a move can be retried, and the error of one that can't has the command. */
const hasContinuation = ({ kind }: RunRow): boolean => kind !== 'restore-volumes'

const runEntryOf = (
  { state: fleet, view }: ObservedCluster,
  { advise, format }: Adviser,
): ClusterOverview['run'] => {
  const cluster = view.name
  const run = fleet.runs.get(cluster)
  if (run === undefined || (openRunOf(fleet, cluster) === null && !awaitsPerson(run))) return null
  const { id, planId, state, startedAt, planned = 0 } = run
  const done = Object.values(run.attempts).reduce((sum, attempts) => sum + attempts.done, 0)
  return {
    id,
    forecast: planId,
    state: state.kind,
    said: 'said' in state ? advise(state.said) : null,
    ...('said' in state && hasContinuation(run) && { continueWith: format(continuationNow(fleet, run)) }),
    done,
    planned,
    startedAt,
  }
}

/**
 * Returns the hosts that differ from the spec, i.e. those with planned steps. Steps for one-off requests,
 * such as snapshots, don't count. Returns null if the planner hasn't run yet or stopped on an error.
 */
const driftedHostsOf = ({ plans, hosts }: FleetState, cluster: string): ClusterOverview['differs'] => {
  const round = plans.get(cluster)
  if (round === undefined || round.findings.some(({ level }) => level === 'fatal')) return null
  const steps = round.actions.filter(({ params }) => !('request' in params))
  return [...new Set(steps.flatMap(({ host }) => hosts.get(host)?.name ?? []))]
}

/** Builds the overview entry of a plan that awaits approval. Returns null if the plan can't be approved. */
export const pendingPlanEntry = async (context: Deps, plan: string): Promise<ClusterOverview['pending']> => {
  const row = await readPlanRow(context.db, plan)
  if (row === null) return null
  const { does, isFatal } = await summarizePlanChanges(context, row)
  return isFatal ? null : { forecast: plan, does, since: row.created_at }
}

const shutdownEntryOf = (state: FleetState, cluster: ClusterRow): Pick<ClusterOverview, 'shutdown'> => {
  const { endedAt: at = null, returnBy = null } = state.shutdowns.get(cluster.uid) ?? {}
  return at === null || powerOfCluster(state, cluster) === 'on' ? {} : { shutdown: { at, returnBy } }
}

const allowanceEntryOf = (
  state: FleetState,
  cluster: ClusterRow,
): Pick<ClusterOverview, 'offlineAlertAfterMs' | 'settlesAt'> => {
  if (cluster.spec.offlineAlertAfter === undefined) return {}
  const returnedAt = returnedAtOf(state, cluster)
  return {
    offlineAlertAfterMs: offlineAllowanceOf(cluster.spec),
    ...(returnedAt !== undefined && { settlesAt: returnedAt + SETTLING_MS }),
  }
}

/** Builds a cluster's entry in the live overview, without its conditions. */
export const buildClusterEntry = async (
  context: Deps,
  observed: ObservedCluster,
  pending: ClusterOverview['pending'],
): Promise<ClusterOverview> => {
  const { row, view, now } = observed
  const adviser = createAdviser(context.state, row, now)
  const ifLost = view.members.every(({ online }) => online) ? undefined : adviser.ifLost()
  return {
    name: row.name,
    datastore: currentDatastoreOf(context, row),
    createdAt: row.createdAt,
    version: row.spec.k3s.version,
    apiEndpoint: view.apiEndpoint,
    ...allowanceEntryOf(context.state, row),
    votes: votingStatusOf(observed),
    restorePoint: (await restorePointOf(context, row))?.snapshot.at ?? null,
    backupAt: newestBackupAt(context.state, row, observed.now),
    provedAt: drillStateOf(context.state).records.get(row.uid)?.lastProved?.at ?? null,
    snapshotDueAt: firstSnapshotDueAt(row),
    nextSnapshots: view.schedules.flatMap(({ host, name, nextAt, offsetS }) =>
      name === 'snapshot' && nextAt !== null ? [{ host, at: nextAt + offsetS * 1000 }] : [],
    ),
    run: runEntryOf(observed, adviser),
    ...shutdownEntryOf(context.state, row),
    pending,
    differs: driftedHostsOf(context.state, row.name),
    ...(ifLost && { ifLost }),
    waits: view.waits,
    findings: view.findings,
    ...(view.outage === undefined ? {} : { outage: view.outage }),
  }
}
