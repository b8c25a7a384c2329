// Reads what a plan's effects depend on, besides the hosts' facts.
import type { Plan, PlannerInput } from '@drover/protocol'
import { indexBackups } from '../../backups/catalog/backup-index.ts'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import type { Surroundings } from '../../core/effects/derive-effects.ts'
import type { OperationDeps, PlanningDeps } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { findPlan } from '../../store/plans.ts'
import { findExpiringBackups } from '../volumes/backup-notes.ts'
import { readRunsSinceApplied } from './read-goal.ts'
import { reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'

export const readSurroundings = async (
  context: PlanningDeps,
  { spec }: Pick<PlannerInput, 'spec'>,
  recovery?: Plan['recovery'],
): Promise<Surroundings> => {
  const { db, state } = context
  const cluster = state.clusters.get(spec.cluster)
  if (cluster === undefined) return { earlier: [], recovery }
  const isApplied = (state.specRuns.get(cluster.name)?.state.kind ?? 'done') === 'done'
  const runs = isApplied ? [] : await readRunsSinceApplied(db, cluster.name)
  const plans = await Array.fromAsync(runs, ({ planId }) => findPlan(db, planId))
  return {
    earlier: [cluster, ...plans.filter((plan) => plan !== null)],
    findSnapshot: (name) => findSnapshot(context, cluster, name),
    hasClaim: (name) => volumesOf(state, cluster).claims?.has(name) ?? true,
    findBackupTime: (claim, id) =>
      volumesOf(state, cluster)
        .backups?.get(claim)
        ?.find(({ snapshot }) => snapshot === id)?.at,
    expiring: findExpiringBackups(context, cluster, spec).map(({ noun }) => `${noun}s`),
    recovery,
  }
}

const findSnapshot = ({ state, now }: PlanningDeps, cluster: ClusterRow, name: string) => {
  const backups = indexBackups(state, now())
    .backupsOf(`clusters/${cluster.uid}`)
    .filter((backup) => backup.name === name)
  const onServer = reportedSnapshotsOf(state, cluster).find(({ snapshot }) => snapshot.name === name)
  return {
    at: onServer?.snapshot.at ?? backups[0]?.at,
    places: backups.flatMap(({ copies }) =>
      copies.map(({ location }) => location?.name ?? 'the coordinator'),
    ),
  }
}

/** A claim may have been created since a deletion or a restore was planned. Call this without the global lock. */
export const refreshClaimsAtRisk = async (context: OperationDeps, name: string): Promise<void> => {
  const cluster = context.state.clusters.get(name)
  const isAtRisk = openRequests(context.state, name).some(
    ({ kind, params }) =>
      kind === 'restore-volumes' || (kind === 'delete-cluster' && params.release !== true),
  )
  if (cluster !== undefined && isAtRisk) await readClaims(context, cluster)
}
