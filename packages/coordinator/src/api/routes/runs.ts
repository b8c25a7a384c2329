import { DroverError } from '@drover/protocol'
import type { ChangeDeps, Context, PlanningDeps } from '../../fleet/context.ts'
import type { Principal } from '../../store/auth/api-tokens.ts'
import { findPlan } from '../../store/plans.ts'
import { handleFirewallProbeResult } from '../../clusters/reconciler/firewall/handle-probe-result.ts'
import { cancelRun, pauseRun, resumeRun, retryRun, skipRunWait } from '../../clusters/control-run.ts'
import { runView, runsView } from '../views/run.ts'
import { readRun, readRuns, type RunRow } from '../../store/runs.ts'
import { requireApprovalRole } from './helpers/approval-role.ts'
import type { Handlers } from '../types.ts'
import { refreshClaimsAtRisk } from '../../clusters/plans/surroundings.ts'

type Deps = ChangeDeps & PlanningDeps & Pick<Context, 'hostWaitTimeoutMs' | 'hub' | 'emitEvent'>

/** Handlers for runs: list, read, cancel, pause, resume, retry, and receive the CLI's probe results. */
export const runHandlers: Handlers<'run'> = {
  'run.list': async (context, { query, principal }) => {
    const { cluster = principal.cluster, limit } = query
    const before = query.before === undefined ? null : await readRun(context.db, query.before)
    // To a cluster-scoped token, another cluster's run must look like one that doesn't exist.
    const isOutside = principal.cluster !== null && before?.cluster !== principal.cluster
    if (query.before !== undefined && (before === null || isOutside))
      throw new DroverError('request.invalid', `there is no run ${query.before} to continue the list from`)
    const some = limit === undefined ? {} : { limit: Number(limit) }
    return runsView(context, await readRuns(context.db, { cluster, before, ...some }))
  },

  'run.read': async (context, { params }) => runView(context, await requireRun(context, params.id)),

  'run.cancel': async (context, { params, principal }) =>
    runView(context, await cancelRun(context, await requireRun(context, params.id), principal.name)),

  'run.pause': async (context, { params, principal }) =>
    runView(context, await pauseRun(context, await requireRun(context, params.id), principal.name)),

  'run.resume': async (context, { params, principal }) =>
    runView(context, await resumeRun(context, await requireContinuableRun(context, params.id, principal))),

  'run.dialled': async (context, { params, body }) => {
    const run = await requireRun(context, params.id)
    await context.withLock(() => handleFirewallProbeResult(context, 'operator', body))
    return runView(context, run)
  },

  'run.retry': async (context, { params, principal, query: { forceDrain = null, skipWait } }) => {
    const run = await requireContinuableRun(context, params.id, principal)
    if (skipWait !== undefined) await skipRunWait(context, run)
    await refreshClaimsAtRisk(context, run.cluster)
    return runView(context, await retryRun(context, run, forceDrain))
  },
}

const requireRun = async (context: Deps, id: string): Promise<RunRow> => {
  const row = await readRun(context.db, id)
  if (row === null) throw new DroverError('resource.unknown', `there is no run ${id}`)
  return row
}

/** Continuing a run executes its plan, so it requires the same role as approving that plan. */
const requireContinuableRun = async (context: Deps, id: string, principal: Principal): Promise<RunRow> => {
  const run = await requireRun(context, id)
  const plan = await findPlan(context.db, run.approvedPlanId ?? run.planId)
  if (plan === null) throw new DroverError('run.not-open', `the plan of run ${id} is no longer stored`)
  await requireApprovalRole(context, plan, principal)
  return run
}
