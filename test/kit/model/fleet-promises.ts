// What must hold of a fleet that nobody watches.
import { EMPTY_MANIFEST, textDigest } from '@drover/protocol'
import type { TemplateResponse } from '@drover/protocol/templates'
import { changeOfCluster, changeTemplate, openAll } from './fleet-events.ts'
import { hasBrokenLate } from './host-reports.ts'
import type { Machine } from './machine.ts'
import type { ModelSite } from './site.ts'
import { FIRST_BAD_CHANGE, FIRST_CHANGE, FIRST_LATE_CHANGE, HOUR, MINUTE } from './specs.ts'
import type { FleetChange, Turn } from './turn.ts'

type Scope = Pick<Turn, 'site' | 'memory'>

const isBad = (change: number): boolean => change >= FIRST_BAD_CHANGE

const isLate = (change: number): boolean => change >= FIRST_LATE_CHANGE && !isBad(change)

const isBroken = (machine: Machine): boolean =>
  isBad(machine.startedChange) ||
  hasBrokenLate(machine) ||
  (machine.hasBrokenWorkload && machine.startedChange > 0)

const hasBrokenWorkloads = ({ world }: ModelSite): boolean =>
  world.machines.some((one) => one.hasBrokenWorkload)

/** k3s deletes the objects of a manifest that is emptied. */
const EMPTIED = textDigest(EMPTY_MANIFEST)

/** How many orders of each machine's ledger are checked. */
const checkedOrders = new WeakMap<Machine, number>()

const findDeletedAddon = ({ world }: ModelSite): string | null => {
  const found = world.machines.find((machine) => {
    const unchecked = machine.ledger.slice(checkedOrders.get(machine))
    checkedOrders.set(machine, machine.ledger.length)
    return JSON.stringify(unchecked).includes(EMPTIED)
  })
  return found === undefined ? null : `${found.name} deleted the objects of an add-on that was handed over`
}

const findWithdrawnChange = ({ site, memory }: Scope): string | null => {
  const [found] = memory.fleetChanges.flatMap(
    ({ change, withdrawnFrom }) =>
      withdrawnFrom?.filter((name) => changeOfCluster(site, name) === change) ?? [],
  )
  return found === undefined ? null : `${found} got a revision after it was cancelled`
}

/** Once a box has shown for a quarter of an hour what a revision breaks, no other gets that revision. */
const createLateFaultCheck = (site: ModelSite): (() => string | null) => {
  const brokenSince = new Map<string, number>()
  const witnesses = new Map<string, number>()
  const changes = new Map<string, number>()
  const observe = (machine: Machine): void => {
    const { site: cluster, startedChange, power, isLinkDown } = machine
    const isShown = hasBrokenLate(machine) && power === 'on' && !isLinkDown
    if (isShown) brokenSince.set(cluster, brokenSince.get(cluster) ?? site.now)
    else brokenSince.delete(cluster)
    if (site.now - (brokenSince.get(cluster) ?? Infinity) >= 15 * MINUTE)
      witnesses.set(cluster, startedChange)
    if (witnesses.get(cluster) !== changeOfCluster(site, cluster)) witnesses.delete(cluster)
  }
  return () => {
    site.world.machines.forEach(observe)
    const found = site.world.machines.flatMap(({ site: cluster }) => {
      const change = changeOfCluster(site, cluster)
      const isNew = change !== (changes.get(cluster) ?? change)
      changes.set(cluster, change)
      // A box that was created on the revision has no earlier health to compare with.
      const [witness] =
        [...witnesses].find(
          ([name, own]) => own === change && site.state.clusters.get(name)?.revision !== 1,
        ) ?? []
      return isNew && witness !== undefined ? `${cluster} got a revision that has broken ${witness}` : []
    })
    return found[0] ?? null
  }
}

/** Returns a function that describes the first broken promise, or returns null. Call it after each tick. */
export const createFleetCheck = ({ site, memory }: Scope): (() => string | null) => {
  const before = new Map<string, number>()
  const victims = new Map<number, string>()
  const findLateVictim = createLateFaultCheck(site)
  const findSecondVictim = ({ name, startedChange }: Machine): string | null => {
    const isNewlyBroken = isBad(startedChange) && !isBad(before.get(name) ?? 0)
    before.set(name, startedChange)
    if (!isNewlyBroken) return null
    const canary = victims.get(startedChange) ?? name
    victims.set(startedChange, canary)
    return canary === name ? null : `a bad revision reached ${name} after its canary ${canary}`
  }
  return () => {
    for (const one of memory.fleetChanges) {
      const { state, items = [] } = site.state.rollouts.get(one.rollout) ?? {}
      one.hasComeThrough ||=
        state === 'postponed' && items.some((item) => item.state === 'done' && item.baseline?.length === 0)
    }
    return (
      site.world.machines.map(findSecondVictim).find(Boolean) ??
      findLateVictim() ??
      findDeletedAddon(site) ??
      findWithdrawnChange({ site, memory })
    )
  }
}

const admittedBoxesOf = ({ world, state }: ModelSite): readonly Machine[] =>
  world.machines.filter(
    ({ id, site }) => state.clusters.has(site) || state.hosts.get(id)?.admittedBy !== undefined,
  )

const isStanding = ({ change, withdrawnFrom }: FleetChange): boolean =>
  change < FIRST_LATE_CHANGE && withdrawnFrom === null

const findBoxOffRevision = async ({ site, memory }: Scope): Promise<string | null> => {
  const wanted = memory.fleetChanges.at(-1)?.change ?? FIRST_CHANGE
  const behind = admittedBoxesOf(site).find(({ startedChange }) => startedChange !== wanted)
  if (behind !== undefined) return `${behind.name} doesn't reach the last good revision`
  const alert = (await site.openAlerts()).find(({ sentence }) => !sentence.includes('office/mail'))
  return alert === undefined ? null : `a current fleet has an alert: ${alert.sentence}`
}

const lastPassedOf = (changes: readonly FleetChange[]): number => {
  const passed = changes.findLast(({ hasComeThrough }) => hasComeThrough)
  return passed !== undefined && isStanding(passed) ? passed.change : FIRST_CHANGE
}

/** A box waits while a fault has followed the proven revision on others. */
const mayBeHeld = ({ site, memory }: Scope): boolean =>
  hasBrokenWorkloads(site) ||
  (site.world.machines.some(isBroken) && memory.fleetChanges.some(({ change }) => isLate(change)))

/** After a bad or cancelled revision, each box has the last one that came through, and a broken one alerts. */
const findNeglectedBox = async ({ site, memory }: Scope): Promise<string | null> => {
  const min = mayBeHeld({ site, memory }) ? 0 : lastPassedOf(memory.fleetChanges)
  const { conditions = [] } = (await site.api('GET /api/v1/templates/shops')).json as TemplateResponse
  for (const machine of admittedBoxesOf(site)) {
    const { name, site: cluster, startedChange } = machine
    if (isBroken(machine) && !(await site.hasAlert(cluster))) return `${name} is broken, and has no alert`
    if (startedChange < min) return `${name} lacks a revision that has come through`
    if (
      startedChange !== memory.fleetChanges.at(-1)?.change &&
      conditions.every(({ status }) => status === 'True')
    )
      return `${name} is behind, and isn't reported`
  }
  return null
}

/**
 * Opens all shops. A bad or cancelled revision needs a person, who applies a good one. So may a workload that
 * has broken after a revision, but it mustn't hold up the next.
 */
export const recoverFleet = async (scope: Scope): Promise<string | null> => {
  const { site, memory } = scope
  await openAll(scope)
  await site.pass(3 * HOUR)
  const last = memory.fleetChanges.at(-1)
  if (last === undefined || (isStanding(last) && !hasBrokenWorkloads(site))) return findBoxOffRevision(scope)
  const neglected = await findNeglectedBox(scope)
  if (neglected !== null) return neglected
  // Such a workload holds the change until its owner has mended it. Any other must hold nothing.
  for (const machine of site.world.machines) machine.hasBrokenWorkload &&= machine.brokeAfterChange !== true
  await changeTemplate(scope, 'good')
  await site.pass(3 * HOUR)
  return memory.fleetChanges.at(-1) === last ? 'a good revision was refused' : findBoxOffRevision(scope)
}
