// The end of a sequence: the faults stop, and a person does what the status says, and nothing else.
import type { Summary } from '@drover/protocol/summary'
import { findPrintedCommands, splitAdvice } from '../printed-commands.ts'
import { type Advised, findBadAdvice, removeByHand, stopByHand, typeLine } from './follow-advice.ts'
import { harming } from './harm.ts'
import { boot, isK3sUnitRunning, type Machine } from './machine.ts'
import type { ModelSite } from './site.ts'
import { CLUSTERS, type ClusterName, HOUR, MINUTE } from './specs.ts'
import { findWorldFault } from './world-health.ts'

const MAX_COMMANDS = 3
/** Longer than any limit after which the coordinator acts or alerts by itself, except a repair's. */
const PATIENCE_MS = 45 * MINUTE

/**
 * Members that are off stay off, because it takes a person to turn them on. The spare is turned on, because
 * automatic repair needs one.
 */
const stopFaults = (site: ModelSite): void => {
  const { world, coordinator } = site
  const { clock } = coordinator
  const members = CLUSTERS.flatMap((name) => site.membersOf(name))
  for (const machine of world.machines)
    if (machine.power === 'off' && !members.includes(machine)) boot(machine, site.now)
  for (const machine of world.machines)
    Object.assign(machine, {
      isLinkDown: false,
      isPartitioned: false,
      failingSteps: 0,
      ignoresPowerOff: false,
      failsPulls: false,
      failsOsUpdates: false,
      slowUntil: 0,
      clockOffsetMs: 0,
    })
  for (const { obstacles, badChanges } of Object.values(world.k3s)) {
    obstacles.clear()
    badChanges.clear()
  }
  clock.set(clock.now() - clock.wallTime())
}

const NAMES_POWER = /\bpower\b|\bbring .* back|\bturn .* on\b/i
const NAMES_ALL_HOSTS = /\b(?:all|the|other|\d+) hosts\b/i
/** The states in which a person has left a cluster on purpose. They need no alert. */
const ON_PURPOSE = /is shut down|is starting after its shutdown|is waiting to be resumed/
/** Failed background work is tried again, and a host stops counting as flapping. */
const ENDS_WITHIN_AN_HOUR = /Drover tries again|disconnected \d+ times within an hour/
const ENDS_IN_THE_WINDOW = /Drover tries again in the next window$/m

const commandsIn = (status: string): readonly string[] => splitAdvice(status).flatMap(findPrintedCommands)

type Advice =
  | { readonly turnOn: readonly Machine[] }
  | { readonly command: string }
  | { readonly remove: string }
  | { readonly stop: Machine }

/** Returns the first thing that the status says to do. */
const readAdvice = (status: string, machines: readonly Machine[]): Advice | null => {
  for (const paragraph of splitAdvice(status)) {
    const isNamed = ({ name }: Machine): boolean =>
      paragraph.includes(name) || NAMES_ALL_HOSTS.test(paragraph)
    const turnOn = machines.filter((machine) => machine.power === 'off' && isNamed(machine))
    if (turnOn.length > 0 && NAMES_POWER.test(paragraph)) return { turnOn }
    // `drover recovery` only shows the differences, and the same advice goes on to the confirmation.
    const command = findPrintedCommands(paragraph).find((one) => one !== 'drover recovery')
    if (command !== undefined) return { command }
    const remove = /kubectl delete node ([\w-]+)/.exec(paragraph)?.[1]
    if (remove !== undefined) return { remove }
    const stop = machines.find(
      (machine) => isK3sUnitRunning(machine) && paragraph.includes(`${machine.name} `),
    )
    if (stop !== undefined && /sudo \S*k3s-killall\.sh/.test(paragraph)) return { stop }
  }
  return null
}

/** Whether an open alert is about what the status's headline says. */
const hasAlerted = async (site: ModelSite, cluster: ClusterName): Promise<boolean> => {
  const [{ answer }] = JSON.parse((await site.cli('status', cluster, '-o', 'json')).out) as [
    { answer: Summary },
  ]
  const isProblem = ['lost', 'silent', 'ask'].includes(answer.mark) && answer.about.length > 0
  return (await site.openAlerts()).some(
    (alert) =>
      alert.cluster === cluster && (!isProblem || alert.about.some((one) => answer.about.includes(one))),
  )
}

const isHealthy = (status: string): boolean => /^\S+ is healthy/.test(status)

/** Returns how long a cluster gets to become healthy, or to alert, before its status counts. */
const timeToSettle = async (site: ModelSite, cluster: ClusterName, status: string): Promise<number> => {
  if (isHealthy(status) || ON_PURPOSE.test(status)) return 0
  const afterWindow = (site.windowOpensAt ?? site.now) - site.now + 2 * HOUR
  if (ENDS_IN_THE_WINDOW.test(status) && site.isWaitingForWindow(cluster)) return afterWindow
  if (await hasAlerted(site, cluster)) return ENDS_WITHIN_AN_HOUR.test(status) ? HOUR : 0
  return site.isWaitingForWindow(cluster) ? afterWindow : 5 * MINUTE
}

/** One wait may end in another, as when a retry starts a run that waits for its window. */
const readStatus = async (site: ModelSite, cluster: ClusterName, waitsLeft = 3): Promise<string> => {
  // Automation may have started a run at this very moment.
  if (site.state.runs.get(cluster)?.state.kind === 'running') await site.pass(5 * MINUTE)
  const { out } = await site.cli('status', cluster)
  const ms = waitsLeft === 0 ? 0 : await timeToSettle(site, cluster, out)
  if (ms === 0) return out
  await site.pass(ms)
  return readStatus(site, cluster, waitsLeft - 1)
}

/** Types what `drover status` says about the restore hold. Returns false if it says nothing. */
const endRestoreHold = async (advised: Advised): Promise<boolean> => {
  const command = commandsIn((await advised.site.cli('status')).out).find((one) =>
    one.includes('recovery confirm'),
  )
  if (command !== undefined) await typeLine(advised, command)
  return command !== undefined
}

/** Returns what is wrong with a status that isn't healthy, before its advice is followed. */
const findStatusFault = async (advised: Advised, status: string): Promise<string | null> => {
  const { site, cluster } = advised
  if (ON_PURPOSE.test(status)) return null
  if (!(await hasAlerted(site, cluster))) return 'has no alert'
  if (
    (await site.cli('status', cluster, '--check')).code === 0 &&
    !/^(?:A plan|Drover is changing)/.test(status)
  )
    return "passes --check although it isn't healthy"
  return findBadAdvice(advised, commandsIn(status))
}

const findHiddenFault = async (advised: Advised): Promise<string | undefined> => {
  const { code } = await advised.site.cli('status', advised.cluster, '--check')
  const fault = code === 0 ? await findWorldFault(advised, advised.cluster) : 'it fails --check'
  return fault && `is called healthy, but ${fault}`
}

const follow = async (advised: Advised, advice: Advice): ReturnType<typeof typeLine> => {
  if ('command' in advice) return typeLine(advised, advice.command)
  if ('remove' in advice) removeByHand(advised, advice.remove)
  else if ('stop' in advice) stopByHand(advice.stop)
  else for (const machine of advice.turnOn) boot(machine, advised.site.now)
  return { shown: '', losesNeedlessly: false }
}

/** Each further lost machine may need a command of its own. */
const countAllowedCommands = ({ site, cluster }: Advised): number =>
  MAX_COMMANDS +
  site
    .siteOf(cluster)
    .machines.filter(({ power }) => power === 'lost')
    .slice(1).length

const recoverCluster = async (advised: Advised): Promise<string | null> => {
  const { site, cluster } = advised
  let transcript = ''
  const report = (fault: string | null | undefined) => (fault ? `${cluster} ${fault}\n${transcript}` : null)
  for (let left = countAllowedCommands(advised); ; await site.pass(PATIENCE_MS)) {
    const status = await readStatus(site, cluster)
    transcript += `$ drover status ${cluster}\n${status}`
    if (isHealthy(status)) return report(await findHiddenFault(advised))
    const fault = await findStatusFault(advised, status)
    if (fault !== null) return report(fault)
    const advice = readAdvice(status, site.siteOf(cluster).machines)
    if (advice === null || (!('turnOn' in advice) && (left -= 1) < 0)) {
      if (await endRestoreHold(advised)) continue
      return report(advice === null ? 'has no advice' : "isn't healthy after three commands")
    }
    const { shown, losesNeedlessly } = await follow(advised, advice)
    transcript += shown
    if (losesNeedlessly) return report(harming('data', 'is restored although a majority has all writes'))
  }
}

/** Returns why a cluster doesn't become healthy, with what the person saw and typed, or null. */
export const recover = async (ending: Omit<Advised, 'cluster'>): Promise<string | null> => {
  stopFaults(ending.site)
  await ending.site.pass(PATIENCE_MS)
  for (const cluster of CLUSTERS) {
    const broken = await recoverCluster({ ...ending, cluster })
    if (broken !== null) return broken
  }
  return null
}
