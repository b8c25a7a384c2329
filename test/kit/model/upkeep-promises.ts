// Whatever has stopped, upkeep happens within its usual time, or the status says what holds it.
import { buildSummaries, utcTimeFormatter } from '@drover/protocol/summary'
import { overviewFeedOf } from '../../../packages/coordinator/src/health/overview/feed.ts'
import { harming } from './harm.ts'
import { isApiUp } from './k3s-cluster.ts'
import type { ModelSite } from './site.ts'
import { type ClusterName, MINUTE } from './specs.ts'
import { createDueFinders, type Due, type FindDue, URGENT_RENEWAL_MS } from './upkeep-due.ts'
import { type Case, findHolds, type Hold } from './upkeep-holds.ts'

type Check = () => Promise<string | null>

/**
 * Time jumps, so the coordinator may learn only long after a deadline that it has passed. It then gets this
 * much more, and the ticks that its work takes.
 */
const GRACE = { ms: 10 * MINUTE, ticks: 5 }

/** No time counts while a step lasts or fails at random, or a clock is wrong. */
const isDisturbed = (site: ModelSite, cluster: ClusterName): boolean =>
  site.coordinator.clock.wallTime() !== site.now ||
  site
    .siteOf(cluster)
    .machines.some((one) => one.clockOffsetMs !== 0 || (one.power === 'on' && one.running.size > 0))

const isAnyShown = async ({ site, cluster, due }: Case, holds: readonly Hold[]): Promise<boolean> => {
  // Certificates that may still wait for another window need nobody.
  if (due.kind === 'renewal' && due.machines[0].certificatesEndAt - site.now > URGENT_RENEWAL_MS) return true
  const overview = await overviewFeedOf(site.coordinator.context).current()
  const own = overview.clusters.find(({ name }) => name === cluster)
  const subjects = buildSummaries(overview, { clock: utcTimeFormatter(site.now) }, site.now)
    .filter((summary) => (summary.cluster ?? cluster) === cluster)
    .flatMap(({ about }) => about)
  const findings = own?.findings ?? []
  return holds.some(
    ({ codes, run }) =>
      (run !== undefined && subjects.includes(run)) ||
      findings.some(
        ({ said: { code, args } }) => codes.includes(code) || (run !== undefined && args['run'] === run),
      ),
  )
}

/** The time in which the same upkeep has been due, with the same hold or none. */
type Spell = { readonly key: string; readonly since: number; lateAt: number; ticks: number; isShown: boolean }

const createCheck = (site: ModelSite, cluster: ClusterName, findDue: FindDue): Check => {
  let since = Infinity
  let spell: Spell | null = null
  const isOverdue = (current: Spell, { usualMs }: Due): boolean => {
    if (site.now - current.since < usualMs) return false
    current.lateAt = Math.min(current.lateAt, site.now)
    current.ticks += 1
    return current.ticks > GRACE.ticks && site.now - current.lateAt >= GRACE.ms && site.isQuiet
  }
  return async () => {
    const due = findDue(site, cluster)
    since = due === null ? Infinity : Math.min(since, site.now)
    if (due === null || isDisturbed(site, cluster)) return (spell = null)
    const one = { site, cluster, due, since }
    const holds = await findHolds(one)
    const names = holds.map(({ name }) => name).join(' and ')
    const key = JSON.stringify([due.fault, names, site.coordinator.context.startedAt])
    if (spell?.key !== key) spell = { key, since: site.now, lateAt: Infinity, ticks: 0, isShown: false }
    if (spell.isShown || !isOverdue(spell, due)) return null
    if (holds.length === 0)
      return harming(
        isApiUp(site.siteOf(cluster)) ? 'advice' : 'down',
        `${due.fault}, although nothing holds that`,
      )
    spell.isShown = await isAnyShown(one, holds)
    return spell.isShown ? null : `${due.fault} because of ${names}, and the status doesn't say so`
  }
}

export const createUpkeepChecks = (site: ModelSite, cluster: ClusterName): readonly Check[] =>
  createDueFinders().map((findDue) => createCheck(site, cluster, findDue))
