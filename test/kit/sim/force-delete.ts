import { DROVER_LAYOUT } from '@drover/protocol'
import { canRetryRun, isRunActive } from '../../../packages/coordinator/src/core/run/run.ts'
import { planClusterDeletion } from '../../../packages/coordinator/src/clusters/requests/requests.ts'
import { cancelRun } from '../../../packages/coordinator/src/clusters/control-run.ts'
import type { SimCoordinator } from './coordinator.ts'
import { tryApprove } from './try-approve.ts'
import { OPERATOR_POLL_MS, latestRunState } from './operator.ts'
import type { SimOperator } from './operator-state.ts'
import type { SimEnvironment } from './site.ts'

const TIMEOUT_MS = 1_800_000

/**
 * Cancels any unfinished plan, and approves deleting the cluster without its permanently lost hosts. Returns
 * false if that is refused.
 */
const approveDeletion = async (
  { state: sim }: SimEnvironment,
  coordinator: SimCoordinator,
): Promise<boolean> => {
  const { context } = coordinator
  const cluster = context.state.clusters.get('home')
  const run = context.state.runs.get('home')
  if (cluster === undefined) return true
  if (run !== undefined && (isRunActive(run) || canRetryRun(run)))
    await coordinator.runIfAlive(() => cancelRun(context, run, 'somebody'))
  const without = sim.machines
    .filter(({ id, isGone }) => isGone && cluster.resolved.roles[id] !== undefined)
    .map(({ name }) => name)
  return tryApprove(coordinator, () => planClusterDeletion(context, cluster, { by: 'somebody', without }))
}

/**
 * True if the host runs a k3s that Drover never adopted or has released. Deleting the cluster must leave that
 * k3s running.
 */
const runsUnmanagedK3s = ({ k3s, disk }: SimEnvironment['state']['machines'][number]): boolean =>
  k3s !== null && !disk.has(DROVER_LAYOUT.claim)

/**
 * Deletes a cluster that has a permanently lost host. The deletion must succeed and leave nothing on the
 * other hosts. Returns the violations.
 */
export const checkForcedDeletion = async (
  site: SimEnvironment,
  operator: SimOperator,
): Promise<readonly string[]> => {
  const { timeline, machines, note } = site.state
  operator.isStopped = true
  const progress = { isApproved: false }
  const unmanaged = new Set(machines.filter(runsUnmanagedK3s))
  const attempt = async (): Promise<void> => {
    const coordinator = site.coordinator()
    if (coordinator !== null && !coordinator.isDead())
      progress.isApproved = await approveDeletion(site, coordinator)
    if (!progress.isApproved) timeline.after(OPERATOR_POLL_MS, attempt)
  }
  note('the cluster is given up')
  timeline.after(0, attempt)
  const isGone = (): boolean =>
    progress.isApproved && site.coordinator()?.context.state.clusters.has('home') === false
  if (!(await timeline.runUntil(isGone, TIMEOUT_MS)))
    return [
      progress.isApproved
        ? `its end is ${JSON.stringify(latestRunState(site.coordinator()))}`
        : 'nobody can give the cluster up',
    ]
  return machines
    .filter((machine) => !machine.isGone && !unmanaged.has(machine))
    .filter((machine) => machine.k3s !== null || machine.disk.has(DROVER_LAYOUT.claim))
    .map(({ name }) => `${name} is not free after the end of its cluster`)
}
