// The end of a sequence: the faults stop, and a person does what the status says, and nothing else.
import { findPrintedCommands, splitAdvice } from '../printed-commands.ts'
import { boot, type Machine } from './machine.ts'
import { changeIn, STORED_SECRET } from './promises.ts'
import type { ModelSite } from './site.ts'
import { CLUSTERS, type ClusterName, HOUR, MINUTE } from './specs.ts'
import type { Turn } from './turn.ts'
import { hasOlderVolume } from './volume.ts'

type Ending = Pick<Turn, 'site' | 'decisions' | 'memory'>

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
      ignoresPowerOff: false,
      failsPulls: false,
      slowUntil: 0,
      clockOffsetMs: 0,
    })
  clock.set(clock.now() - clock.wallTime())
}

const NAMES_POWER = /\bpower\b|\bbring .* back|\bturn .* on\b/i
const NAMES_ALL_HOSTS = /\b(?:all|the|other|\d+) hosts\b/i
/** The states in which a person has left a cluster on purpose. They need no alert. */
const ON_PURPOSE = /is shut down|is starting after its shutdown|is waiting to be resumed/
/** Failed background work is tried again, and a host stops counting as flapping. */
const ENDS_WITHIN_AN_HOUR = /Drover tries again|disconnected \d+ times within an hour/

/** The advice for a permanently lost host applies only to one that is. */
const applies = (command: string, machines: readonly Machine[]): boolean => {
  const givenUp = /(?:replace host|--without) (.*)/.exec(command)?.[1]?.split(' ') ?? []
  const isLost = (name: string): boolean => machines.some((one) => one.name === name && one.power === 'lost')
  return givenUp.every(isLost)
}

type Advice = { readonly turnOn: readonly Machine[] } | { readonly command: string }

/** Returns the first thing that the status says to do. */
const readAdvice = (status: string, machines: readonly Machine[]): Advice | null => {
  for (const paragraph of splitAdvice(status)) {
    const isNamed = ({ name }: Machine): boolean =>
      paragraph.includes(name) || NAMES_ALL_HOSTS.test(paragraph)
    const turnOn = machines.filter((machine) => machine.power === 'off' && isNamed(machine))
    if (turnOn.length > 0 && NAMES_POWER.test(paragraph)) return { turnOn }
    const command = findPrintedCommands(paragraph).find((one) => applies(one, machines))
    if (command !== undefined) return { command }
  }
  return null
}

/** What a command must have said before it destroys these data. */
const WARNINGS: Readonly<Record<string, RegExp>> = {
  'the writes since a snapshot': /the cluster loses all later writes/,
  'shop/data': /shop\/data/,
}

/** Whoever follows the advice approves what it applies. */
const recordApproval = ({ site, decisions, memory }: Ending, line: string): void => {
  decisions.stopped.clear()
  for (const { id, change, secret } of memory.plans)
    if (line.includes(id)) decisions.approved.set(change, secret)
  const applied = /drover apply (\S+)/.exec(line)?.[1]
  if (applied !== undefined)
    decisions.approved.set(changeIn(applied, site.state.clusters.get(applied)?.spec), STORED_SECRET)
  // A shutdown that a person continues has a new deadline.
  for (const [cluster, { run }] of memory.shutdowns) if (line.includes(run)) memory.shutdowns.delete(cluster)
}

/** Types a command line as it is printed, and returns what a terminal would show. */
const type = async (ending: Ending, line: string): Promise<string> => {
  const { site, memory } = ending
  recordApproval(ending, line)
  let shown = ''
  memory.isTyping = true
  for (const command of line.split(' && ')) {
    const { code, out, err } = await site.cli(...command.split(' ').slice(1))
    shown += `$ ${command}\n${out}${err}`
    if (code !== 0) break
  }
  for (const [data, warning] of Object.entries(WARNINGS)) if (warning.test(shown)) site.namedLosses.add(data)
  memory.isTyping = false
  return shown
}

const isHealthy = (status: string): boolean => /^\S+ is healthy/.test(status)

/** Returns how long a cluster gets to become healthy, or to alert, before its status counts. */
const timeToSettle = async (site: ModelSite, cluster: ClusterName, status: string): Promise<number> => {
  if (isHealthy(status) || ON_PURPOSE.test(status)) return 0
  if (await site.hasAlert(cluster)) return ENDS_WITHIN_AN_HOUR.test(status) ? HOUR : 0
  const untilWindow = (site.windowOpensAt ?? site.now) - site.now
  return site.isWaitingForWindow(cluster) ? untilWindow + 2 * HOUR : 5 * MINUTE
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

const recoverCluster = async (ending: Ending, cluster: ClusterName): Promise<string | null> => {
  const { site } = ending
  const { machines } = site.siteOf(cluster)
  let transcript = ''
  for (let commands = 0; ;) {
    const status = await readStatus(site, cluster)
    if (isHealthy(status)) return null
    transcript += `$ drover status ${cluster}\n${status}`
    if (!ON_PURPOSE.test(status) && !(await site.hasAlert(cluster)))
      return `${cluster} isn't healthy, and has no alert\n${transcript}`
    const advice = readAdvice(status, machines)
    if (advice === null) return `${cluster} isn't healthy, and the status gives no advice\n${transcript}`
    if ('turnOn' in advice) for (const machine of advice.turnOn) boot(machine, site.now)
    else if ((commands += 1) > MAX_COMMANDS)
      return `${cluster} isn't healthy after three commands\n${transcript}`
    else transcript += await type(ending, advice.command)
    await site.pass(PATIENCE_MS)
  }
}

/** Returns why a cluster doesn't become healthy, with what the person saw and typed, or null. */
export const recover = async (ending: Ending): Promise<string | null> => {
  stopFaults(ending.site)
  await ending.site.pass(PATIENCE_MS)
  for (const cluster of CLUSTERS) {
    const broken = await recoverCluster(ending, cluster)
    if (broken !== null) return broken
  }
  const { volume } = ending.site.world.k3s.edge
  if (hasOlderVolume(volume)) return 'edge is healthy, and its claim has an older volume than it had'
  return volume.isStopped ? 'edge is healthy, and its workload is stopped' : null
}
