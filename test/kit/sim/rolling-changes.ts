import { parseSpec } from '@drover/protocol/spec'
import { createPlan } from '../../../packages/coordinator/src/clusters/plans/create-plan.ts'
import { planRotation } from '../../../packages/coordinator/src/clusters/plan-rotation.ts'
import type { ClusterRow } from '../../../packages/coordinator/src/store/clusters.ts'
import type { FleetState } from '../../../packages/coordinator/src/fleet/state/fleet-state.ts'
import type { SimCoordinator } from './coordinator.ts'
import { tryApprove } from './try-approve.ts'
import type { SimOperator } from './operator-state.ts'
import type { SimEnvironment } from './site.ts'
import { UPGRADED_K3S_VERSION, upgradedSpec } from './stories.ts'

const MINUTE_MS = 60_000

/** Formats a time as `20:31` (UTC). */
const clockOf = (time: number): string => new Date(time).toISOString().slice(11, 16)

/** Returns a maintenance window that opens at the next minute and is closed for only one minute a day. */
const windowFrom = (now: number): string => {
  const opens = Math.ceil((now + 1) / MINUTE_MS) * MINUTE_MS
  return `${clockOf(opens)}-${clockOf(opens - MINUTE_MS)}`
}

/** Plans and approves an upgrade of all hosts to a later k3s. */
export const approveK3sUpgrade = async (
  site: SimEnvironment,
  operator: SimOperator,
  coordinator: SimCoordinator,
): Promise<void> => {
  const { context } = coordinator
  const { spec } = parseSpec(upgradedSpec(site.story.specs.at(-1) ?? '', windowFrom(context.now())))
  if (spec === null) throw new Error('the spec of the upgrade is wrong')
  if (!(await tryApprove(coordinator, () => createPlan(context, { spec, by: 'somebody' })))) return
  operator.last = 'approved'
  site.state.note(`the upgrade is approved, with the window ${spec.upgrade?.window ?? ''}`)
}

/** True if the stored spec has the later k3s version. */
export const isUpgradeStored = (_world: FleetState, { spec }: ClusterRow): boolean =>
  spec.k3s.version === UPGRADED_K3S_VERSION

/** Plans and approves a rotation of the k3s certificates on all hosts. */
export const approveCertRotation = async (
  site: SimEnvironment,
  operator: SimOperator,
  coordinator: SimCoordinator,
): Promise<void> => {
  const { context } = coordinator
  const cluster = context.state.clusters.get('home')
  if (cluster === undefined) return
  const request = { what: 'certificates', by: 'somebody' } as const
  if (!(await tryApprove(coordinator, () => planRotation(context, cluster, request)))) return
  operator.last = 'approved'
  site.state.note('new certificates are approved')
}

/** True if the certificate rotation is stored in the cluster's config. */
export const isRotationStored = (_world: FleetState, { resolved }: ClusterRow): boolean =>
  resolved.rotated?.certificates !== undefined
