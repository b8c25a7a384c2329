import type { Order } from '@drover/protocol'
import { takeScheduledSnapshot } from './host-backups.ts'
import { sendReports, sendResults, takeOrders, updateSession } from './host-link.ts'
import { receiveOrder, runSteps, type StepSite } from './host-steps.ts'
import { advanceK3s, keepsExiting, works } from './k3s-cluster.ts'
import { boot, type Machine, restartK3sUnit, rollBackStagedRules } from './machine.ts'
import { followRename } from '../coordinator/scripted-host.ts'

/** `hasChanged`: a host has connected or disconnected, or has ended a step of a run. */
export type Progress = { readonly hasChanged: boolean; readonly hasOrders: boolean }

const applyManifests = (machine: Machine): void => {
  const manifests = Object.entries(machine.facts.manifests)
  if (manifests.every(([, { ready }]) => ready)) return
  const applied = manifests.map(
    ([name, manifest]) => [name, { ...manifest, applied: true, ready: true }] as const,
  )
  machine.facts = { ...machine.facts, manifests: Object.fromEntries(applied) }
}

/** Does what a machine does without any order. */
const runTimers = (site: StepSite, machine: Machine): void => {
  const { now } = site
  if (machine.power === 'rebooting') boot(machine, now)
  if (now > (machine.stagedRules?.until ?? Infinity)) rollBackStagedRules(machine)
  if (keepsExiting(site, machine) && machine.facts.k3s?.current === false) restartK3sUnit(machine, now)
  if (!works(site, machine)) return
  takeScheduledSnapshot(machine, now)
  applyManifests(machine)
}

/** Lets a site's machines run what they were sent, and report. */
export const runMachines = async (site: StepSite): Promise<Progress> => {
  const { coordinator, now } = site
  const links = site.machines.map((machine) => ({ coordinator, site, machine }))
  const ended: Order[] = []
  const sessionChanges: boolean[] = []
  for (const link of links) {
    const { machine } = link
    followRename(coordinator, machine)
    runTimers(site, machine)
    sessionChanges.push(await updateSession(link))
    for (const order of takeOrders(link)) receiveOrder(machine, order, now)
    ended.push(...(await runSteps(site, machine)))
    await sendResults(link)
    sessionChanges.push(await updateSession(link))
  }
  advanceK3s(site, now)
  // Only a report from after a step's result ends the step for the planner.
  coordinator.clock.advance(1)
  for (const link of links) await sendReports(link)
  return {
    hasChanged: sessionChanges.includes(true) || ended.some(({ run }) => run !== null),
    hasOrders: ended.length > 0,
  }
}
