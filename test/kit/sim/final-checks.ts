import { snapshotNameForRequest } from '@drover/protocol'
import { buildPlannerInput } from '../../../packages/coordinator/src/clusters/planner-input.ts'
import { membersToAdopt } from '../../../packages/coordinator/src/core/planner/cluster-state/adoption-state.ts'
import { isApiReady } from './k3s.ts'
import { isRestoring } from './operator.ts'
import type { SimEnvironment } from './site.ts'
import { requestSnapshot } from '../../../packages/coordinator/src/clusters/requests/requests.ts'

/** The snapshot interval. Host schedules aren't simulated, so each period starts with a snapshot request. */
const PERIOD_MS = 60_000

/**
 * Until a restore or an adoption has ended, no server can serve a request for a snapshot. If one waits for a
 * lost host, `findCollateralDamage` checks that its run names that host.
 */
const isUnfinished = ({ coordinator }: Pick<SimEnvironment, 'coordinator'>): boolean => {
  if (isRestoring({ coordinator })) return true
  const context = coordinator()?.context
  const cluster = context?.state.clusters.get('home')
  if (context === undefined || cluster === undefined) return false
  return (
    membersToAdopt(buildPlannerInput(context, 'home', { ...cluster, hosts: 'members', requests: [] }))
      .length > 0
  )
}

/**
 * Invariant: once faults have stopped, a new snapshot of a working cluster reaches the coordinator within two
 * periods.
 */
export const checkBackupsArrive = async ({
  state: sim,
  coordinator,
}: SimEnvironment): Promise<readonly string[]> => {
  if (!sim.machines.some((machine) => isApiReady(sim, machine))) return []
  if (isUnfinished({ coordinator }) && sim.machines.some(({ isGone }) => isGone)) return []
  const backups = () =>
    [...(coordinator()?.context.state.backups.values() ?? [])].map(({ snapshot }) => snapshot.name)
  const requested: string[] = []
  const hasArrived = () => backups().some((name) => requested.includes(name))
  for (let period = 0; period < 2; period += 1) {
    await sim.atCoordinator(async (context) => {
      const cluster = context.state.clusters.get('home')
      if (cluster !== undefined)
        requested.push(snapshotNameForRequest((await requestSnapshot(context, cluster, 'schedule')).id))
    })
    if (await sim.timeline.runUntil(hasArrived, PERIOD_MS)) return []
  }
  return ['no new snapshot reaches the coordinator within two periods']
}

/** Checks that every step sent to a host eventually ends. Returns a violation for each that stays open. */
export const checkAllOrdersFinish = async ({
  state: sim,
  coordinator,
}: SimEnvironment): Promise<readonly string[]> => {
  const open = () =>
    [...(coordinator()?.context.state.orders.values() ?? [])].filter(({ endedAt }) => endedAt === null)
  await sim.timeline.runUntil(() => coordinator() !== null && open().length === 0, 2 * PERIOD_MS)
  return open().map(({ kind, state }) => `an order ${kind} stays open (${state.kind})`)
}
