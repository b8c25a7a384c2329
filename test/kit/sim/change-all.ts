import { parseSpec } from '../../../packages/coordinator/src/core/spec/parse-spec.ts'
import { makeForecast } from '../../../packages/coordinator/src/loop/make-forecast.ts'
import { askRotation } from '../../../packages/coordinator/src/loop/rotate.ts'
import type { ClusterRow } from '../../../packages/coordinator/src/store/clusters.ts'
import type { World } from '../../../packages/coordinator/src/world/world.ts'
import type { SimCoordinator } from './coordinator.ts'
import { isApproved } from './is-approved.ts'
import type { Person } from './person.ts'
import type { Site } from './site.ts'
import { LATER_VERSION, upgraded } from './stories.ts'

const MINUTE = 60_000

/** Formats a time as `20:31` (UTC). */
const clockOf = (time: number): string => new Date(time).toISOString().slice(11, 16)

/** Returns a maintenance window that opens at the next minute and is closed for only one minute a day. */
const windowFrom = (now: number): string => {
  const opens = Math.ceil((now + 1) / MINUTE) * MINUTE
  return `${clockOf(opens)}-${clockOf(opens - MINUTE)}`
}

/** Plans and approves an upgrade of all hosts to a later k3s. */
export const upgradeAll = async (site: Site, person: Person, coordinator: SimCoordinator): Promise<void> => {
  const { context } = coordinator
  const { spec } = parseSpec(upgraded(site.story.specs.at(-1) ?? '', windowFrom(context.now())))
  if (spec === null) throw new Error('the spec of the upgrade is wrong')
  if (!(await isApproved(coordinator, () => makeForecast(context, { spec, by: 'somebody' })))) return
  person.last = 'approved'
  site.world.note(`the upgrade is approved, with the window ${spec.upgrade?.window ?? ''}`)
}

/** True if the stored spec has the later k3s version. */
export const isUpgraded = (_world: World, { spec }: ClusterRow): boolean => spec.k3s.version === LATER_VERSION

/** Plans and approves a rotation of the k3s certificates on all hosts. */
export const rotateAll = async (site: Site, person: Person, coordinator: SimCoordinator): Promise<void> => {
  const { context } = coordinator
  const cluster = context.world.clusters.get('home')
  if (cluster === undefined) return
  const asked = { what: 'certificates', by: 'somebody' } as const
  if (!(await isApproved(coordinator, () => askRotation(context, cluster, asked)))) return
  person.last = 'approved'
  site.world.note('new certificates are approved')
}

/** True if the certificate rotation is stored in the cluster's config. */
export const isRotated = (_world: World, { settled }: ClusterRow): boolean =>
  settled.rotated?.certificates !== undefined
