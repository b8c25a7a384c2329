// Whatever has stopped, upkeep happens within its usual time, or the status says what holds it.
import { findPrintedCommands, splitAdvice } from '../printed-commands.ts'
import type { ModelSite } from './site.ts'
import { type ClusterName, MINUTE } from './specs.ts'
import { createDueFinders, type Due, type FindDue, URGENT_RENEWAL_MS } from './upkeep-due.ts'
import { type Case, findHold, POLICY_LIMITS } from './upkeep-holds.ts'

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

const SUBJECTS: Readonly<Record<Due['kind'], RegExp>> = {
  'address-move': /address|no longer has/,
  repair: /replace|unreachable|down|off\b|etcd member of \S+ has been removed/,
  renewal: /certificate/,
  'snapshot-backup': /backup|backed up/,
  'claim-backup': /backup|backed up/,
}

/** The status must name the upkeep, and have a command or the reason why Drover doesn't do it. */
const isHoldShown = async ({ site, cluster, due }: Case, hold: string): Promise<boolean> => {
  // Certificates that may still wait for another window need nobody.
  if (due.kind === 'renewal' && due.machines[0].certificatesEndAt - site.now > URGENT_RENEWAL_MS) return true
  const status = `${await site.peek('status', cluster)}\n\n${await site.peek('status')}`
  if (POLICY_LIMITS.includes(hold))
    return /can't .* automatically|drover (?:retry|resume|cancel) /.test(status)
  const hasRemedy =
    splitAdvice(status).flatMap(findPrintedCommands).length > 0 ||
    /can't .* automatically|[Tt]urn .* on\b/.test(status)
  return hasRemedy && SUBJECTS[due.kind].test(status)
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
    const hold = await findHold(one)
    const key = JSON.stringify([due.fault, hold, site.coordinator.context.startedAt])
    if (spell?.key !== key) spell = { key, since: site.now, lateAt: Infinity, ticks: 0, isShown: false }
    if (spell.isShown || !isOverdue(spell, due)) return null
    if (hold === null) return `${due.fault}, although nothing holds that`
    spell.isShown = await isHoldShown(one, hold)
    return spell.isShown ? null : `${due.fault} because of ${hold}, and the status doesn't say so`
  }
}

export const createUpkeepChecks = (site: ModelSite, cluster: ClusterName): readonly Check[] =>
  createDueFinders().map((findDue) => createCheck(site, cluster, findDue))
