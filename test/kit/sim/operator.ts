import { type Plan, formatMessage, type RunState } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { createPlan } from '../../../packages/coordinator/src/clusters/plans/create-plan.ts'
import { retryRun } from '../../../packages/coordinator/src/clusters/control-run.ts'
import type { SimCoordinator } from './coordinator.ts'
import { snapshotAndRestore, isRestoreStored } from './restore.ts'
import { tryApprove } from './try-approve.ts'
import { isReplacementStored, replaceDeadServer } from './replace-host.ts'
import {
  isRotationStored,
  isUpgradeStored,
  approveCertRotation,
  approveK3sUpgrade,
} from './rolling-changes.ts'
import type { SimEnvironment } from './site.ts'
import type { FinalOperation } from './stories.ts'
import { isAdoptionStored, releaseAndAdopt } from './adoption.ts'
import type { SimOperator } from './operator-state.ts'

/** How often the simulated operator checks the cluster. */
export const OPERATOR_POLL_MS = 5_000
/** How long the operator takes to retry a plan that failed or needs attention. */
const REACTION_MS = 30_000

/** Returns the state of the latest plan execution (run), or null before the first. */
export const latestRunState = (coordinator: SimCoordinator | null): RunState | null =>
  coordinator?.context.state.runs.get('home')?.state ?? null

/** For each operation that can end a scenario: how to start it, and how to check that its approval was stored. */
const FINAL_OPERATIONS = {
  restore: { start: snapshotAndRestore, isDecided: isRestoreStored },
  replace: { start: replaceDeadServer, isDecided: isReplacementStored },
  upgrade: { start: approveK3sUpgrade, isDecided: isUpgradeStored },
  rotate: { start: approveCertRotation, isDecided: isRotationStored },
  adopt: { start: releaseAndAdopt, isDecided: isAdoptionStored },
} as const satisfies Record<FinalOperation, object>

/**
 * False if the plan skips a live host that hasn't reported its inventory yet. The operator waits for that
 * host.
 */
const includesAllHosts = ({ state: { machines } }: SimEnvironment, { findings }: Plan): boolean =>
  !findings.some(
    ({ said: message, on }) =>
      message.code === 'finding.no-inventory' &&
      machines.some(({ id, isGone }) => !isGone && on.includes(id)),
  )

/** Applies the next spec, or the last one again if its run has stopped. */
const approveSpec = async (
  site: SimEnvironment,
  operator: SimOperator,
  coordinator: SimCoordinator,
): Promise<void> => {
  const index = operator.approved - (latestRunState(coordinator)?.kind === 'asking' ? 1 : 0)
  const text = site.story.specs[index]
  const spec = text === undefined ? null : parseSpec(text).spec
  if (spec === null) return
  const requestPlan = () => createPlan(coordinator.context, { spec, by: 'somebody' })
  const { state, startedAt } = coordinator.context
  const hasOldReports = [...state.hosts.values()].some(
    ({ facts }) => facts !== null && facts.seenAt < startedAt,
  )
  if (!(await tryApprove(coordinator, requestPlan, (plan) => includesAllHosts(site, plan)))) return
  operator.approved = index + 1
  operator.runFromOldReports = hasOldReports ? state.runs.get('home')?.id : undefined
  site.state.note(`spec ${String(operator.approved)} is approved`)
}

/** True once the operator has approved all of the scenario's specs and its final operation. */
export const hasApprovedAll = ({ story }: Pick<SimEnvironment, 'story'>, operator: SimOperator): boolean =>
  operator.approved === story.specs.length && (story.last === undefined || operator.last === 'approved')

const retryIfStopped = async (
  site: SimEnvironment,
  operator: SimOperator,
  coordinator: SimCoordinator,
): Promise<void> => {
  const run = coordinator.context.state.runs.get('home')
  const now = site.state.timeline.now()
  if (run === undefined || (run.state.kind !== 'asking' && run.state.kind !== 'failed')) {
    operator.askedAt = null
    return
  }
  if (operator.askedAt === null) {
    operator.askedAt = now
    operator.asked.push(`${run.state.kind}: ${formatMessage(run.state.said)}`)
    site.state.note(`the run is ${run.state.kind}: ${formatMessage(run.state.said)}`)
  } else if (now - operator.askedAt >= REACTION_MS) {
    operator.askedAt = null
    // Only such a plan may lack a step. The CLI then advises another apply.
    if (run.id === operator.runFromOldReports && run.state.said.code === 'run.asks.new')
      await approveSpec(site, operator, coordinator)
    else await coordinator.runIfAlive(() => retryRun(coordinator.context, run))
  }
}

/** Rewinds the operator's progress if an approval was lost in a coordinator crash. */
const forgetLostApprovals = (
  site: SimEnvironment,
  operator: SimOperator,
  coordinator: SimCoordinator,
): void => {
  const cluster = coordinator.context.state.clusters.get('home')
  const { state: fleet } = coordinator.context
  const isLost =
    cluster === undefined || !FINAL_OPERATIONS[site.story.last ?? 'restore'].isDecided(fleet, cluster)
  if (cluster === undefined && operator.last === 'not yet') operator.approved = 0
  else if (operator.last === 'approved' && isLost) operator.last = 'begun'
}

const poll = async (site: SimEnvironment, operator: SimOperator): Promise<void> => {
  const coordinator = site.coordinator()
  if (coordinator === null || coordinator.isDead()) return
  forgetLostApprovals(site, operator, coordinator)
  const state = latestRunState(coordinator)
  if (hasApprovedAll(site, operator) && state?.kind === 'done') return
  if (state === null || state.kind === 'done')
    await (
      operator.approved < site.story.specs.length
        ? approveSpec
        : FINAL_OPERATIONS[site.story.last ?? 'restore'].start
    )(site, operator, coordinator)
  else await retryIfStopped(site, operator, coordinator)
}

/** Starts a simulated operator who checks the cluster periodically from now on. */
export const startSimOperator = (site: SimEnvironment): SimOperator => {
  const operator: SimOperator = { asked: [], approved: 0, askedAt: null, last: 'not yet', isStopped: false }
  const again = async (): Promise<void> => {
    if (operator.isStopped) return
    await poll(site, operator)
    site.state.timeline.after(OPERATOR_POLL_MS, again)
  }
  site.state.timeline.after(OPERATOR_POLL_MS, again)
  return operator
}

export const isRestoring = ({ coordinator }: Pick<SimEnvironment, 'coordinator'>): boolean =>
  [...(coordinator()?.context.state.requests.values() ?? [])].some(({ kind }) => kind === 'restore')
