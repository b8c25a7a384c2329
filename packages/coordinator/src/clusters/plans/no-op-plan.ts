import { isDeepStrictEqual } from 'node:util'
import { isSameJson, type Plan, type ResolvedConfig } from '@drover/protocol'
import { haveSameRevisions } from '@drover/protocol/secrets'
import { isSamePlace } from '../../core/planner/addresses/address-moves.ts'
import { awaitsPerson } from '../../core/run/activity.ts'
import { appliesSpec, runKindOf } from '../../core/run/purpose.ts'
import { hasRunStopped } from '../../core/run/run.ts'
import { hostsWithUnknownRevision } from '../../fleet/state/applied-revisions.ts'
import { memberIdsIn, openRequests } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isClaimPending } from '../../core/planner/restore/recover-volumes.ts'

/**
 * Only a completed run lets policies change the cluster again. A new plan is also the advice for an OS update
 * whose own plan is out of date.
 */
const endsStoppedRun = (state: FleetState, plan: Plan): boolean => {
  const { cluster } = plan
  if (!appliesSpec(runKindOf(plan, openRequests(state, cluster)))) return false
  const last = state.runs.get(cluster)
  return hasRunStopped(state.specRuns.get(cluster)) || (last?.kind === 'os-update' && awaitsPerson(last))
}

/**
 * A restored database may predate a move or a snapshot's restore that only a plan can accept, and a restore
 * may never have begun. The hosts then need no step, but what they have must be recorded.
 */
const correctsRecord = (stored: ResolvedConfig, planned: ResolvedConfig): boolean =>
  planned.incarnation !== stored.incarnation ||
  Object.keys(planned.lost ?? {}).some((id) => !Object.hasOwn(stored.lost ?? {}, id)) ||
  memberIdsIn(planned.roles).some((id) => !isSamePlace(stored.node[id], planned.node[id]))

const hasWork = ({ phases, recovery }: Plan): boolean =>
  phases.some(({ lines }) => lines.length > 0) ||
  (recovery !== undefined && (recovery.reinstalled.length > 0 || recovery.claims.some(isClaimPending)))

/**
 * Whether approving a plan would change nothing: it has no steps, the cluster already has its spec, and no
 * deletion is pending. Going back to an earlier spec or cancelling a deletion needs approval even when no
 * host has to change.
 */
export const isNoOpPlan = (state: FleetState, plan: Plan): boolean => {
  if (hasWork(plan)) return false
  const cluster = state.clusters.get(plan.cluster)
  if (cluster === undefined) return true
  if (endsStoppedRun(state, plan) || correctsRecord(cluster.resolved, plan.resolved)) return false
  if (hostsWithUnknownRevision(state, cluster).length > 0) return false
  // Both executing a deletion and withdrawing a pending one need approval.
  if (openRequests(state, cluster.name).some(({ kind }) => kind === 'delete-cluster')) return false
  if (!haveSameRevisions(cluster.resolved.secrets, plan.resolved.secrets)) return false
  if (!isDeepStrictEqual(cluster.resolved.template, plan.resolved.template)) return false
  // A changed version alias needs approval even for the same release, because an approved alias keeps that
  // release pinned.
  return cluster.resolved.versionWord === plan.resolved.versionWord && isSameJson(cluster.spec, plan.spec)
}
