import { loseForGood, loseHost } from './agent.ts'
import { checkBackupsArrive, checkOrdersEnd } from './aftermath.ts'
import type { Trap } from './agent-state.ts'
import { planFaults, planJumps, WINDOW } from './faults.ts'
import { giveUp } from './give-up.ts'
import { harm } from './harm.ts'
import { differences } from './outcome.ts'
import { type Person, runOf, sendPerson, wantsNothing } from './person.ts'
import { createSite, type Site } from './site.ts'
import type { Story } from './stories.ts'
import { between, COORDINATOR, type Deed } from './world.ts'

/**
 * The result of a simulated story: invariant violations, the messages of runs that needed attention, the
 * trace, the simulated duration in seconds, and whether every injected crash fired.
 */
export type Told = {
  readonly faults: readonly string[]
  readonly asked: readonly string[]
  readonly trace: readonly string[]
  readonly seconds: number
  readonly isSprung: boolean
}

/** A set of faults to inject into a site, and their maximum duration in simulated ms. */
export type Disturbance = { readonly ms: number; readonly begin: (site: Site) => void }

/** The story and random seed to run. No faults are injected if `disturb` is omitted. */
export type Asked = {
  readonly template: string
  readonly story: Story
  readonly seed: number
  readonly disturb?: Disturbance
}

const LIMIT = 3 * 3_600_000
const QUIET = 45_000
/** If a run can still make progress, it starts a step within this time. */
const STILL = 240_000
/** Every host has reported its inventory by this time. */
const BEGINS = 4_000
const NOTHING: Disturbance = { ms: 0, begin: () => undefined }

/** Injects random faults that are derived from the seed. */
export const BY_DICE: Disturbance = {
  ms: WINDOW,
  begin: ({ world, agents, coordinator, trapCommit, story: { jumps } }) => {
    const victims = { world, agents, coordinator, trapCommit }
    planFaults(victims)
    if (jumps === true) planJumps(victims)
  },
}

/** Injects random faults, and also loses one host permanently. */
export const ONE_GONE: Disturbance = {
  ms: WINDOW,
  begin: (site) => {
    const { agents, world } = site
    const agent = agents[between(world, 0, agents.length - 1)]
    if (agent !== undefined) world.timeline.after(between(world, 0, WINDOW), () => loseForGood(agent))
    BY_DICE.begin(site)
  },
}

/** Kills a host's agent, or cuts its power, at a given journal hook call. */
export const atAppend = (name: string, trap: Trap): Disturbance => ({
  ms: 0,
  begin: ({ agents }) => {
    for (const agent of agents) if (agent.machine.name === name) agent.trap = { ...trap }
  },
})

/** Kills the coordinator at a given commit hook call. */
export const atCommit = (left: number): Disturbance => ({ ms: 0, begin: (site) => site.trapCommit(left) })

/** Cuts a host's power `ms` after an event on it, for 20 s or permanently. */
export const afterDeed = (what: Deed['what'], ms: number, isForGood = false): Disturbance => ({
  ms: 0,
  begin: (site) => {
    const { timeline } = site.world
    const look = (): void => {
      const deed = site.judge.deeds.find((one) => one.what === what)
      const agent = site.agents.find(({ machine }) => machine.name === deed?.machine)
      timeline.after(agent === undefined ? 50 : ms, () => {
        if (agent === undefined) look()
        else if (isForGood) loseForGood(agent)
        else loseHost(agent, { forMs: 20_000, isOrderly: false })
      })
    }
    look()
  },
})

/** Partitions hosts from the coordinator for `ms`. They can still reach each other. */
export const cutOff = (names: readonly string[], ms: number): Disturbance => ({
  ms,
  begin: ({ world: { cuts, timeline } }) => {
    const ways = names.flatMap((name) => [`${name}>${COORDINATOR}`, `${COORDINATOR}>${name}`])
    for (const way of ways) cuts.add(way)
    timeline.after(ms, () => {
      for (const way of ways) cuts.delete(way)
    })
  },
})

/**
 * Keeps simulating after the run, to check that nothing else happens. A host that loses power during
 * background work, such as a backup upload, gets time to come back.
 */
const rest = async (isFound: () => boolean, site: Site): Promise<void> => {
  const { timeline, machines } = site.world
  const coordinator = site.coordinator()
  const before = machines.map(({ boots }) => boots)
  await timeline.runUntil(isFound, QUIET)
  if (machines.some(({ boots, isOn, isGone }, index) => (!isOn && !isGone) || boots !== before[index]))
    await timeline.runUntil(isFound, 3 * QUIET)
  // A coordinator that died meanwhile needs time to restart and detect unreachable hosts.
  if (site.coordinator() !== coordinator) await timeline.runUntil(isFound, 3 * QUIET)
}

/**
 * Returns a predicate for whether the run has done all it can without a permanently lost host: everything
 * else has been up for a while, and no step has started.
 */
const stuck = ({ world: { timeline, machines, cuts }, judge, coordinator }: Site): (() => boolean) => {
  let wholeAt = timeline.now()
  return () => {
    if (cuts.size > 0 || machines.some(({ isOn, isGone }) => !isOn && !isGone)) wholeAt = timeline.now()
    return (
      machines.some(({ isGone }) => isGone) &&
      timeline.now() - wholeAt >= STILL &&
      judge.isStill(STILL) &&
      runOf(coordinator())?.kind !== 'running'
    )
  }
}

/**
 * True if the run is done on all hosts, including those that were offline for a time, except permanently lost
 * ones.
 */
const isWhole = ({ coordinator, world: { machines } }: Site): boolean => {
  const state = runOf(coordinator())
  const left = state?.kind === 'done' ? (state.left ?? []) : []
  return state?.kind === 'done' && left.every((id) => machines.some((one) => one.id === id && one.isGone))
}

/** Checks the cluster's final state. A cluster with a permanently lost host is then deleted. */
const faultsAtEnd = async (site: Site, person: Person): Promise<readonly string[]> => {
  const isComplete = site.world.machines.every(({ isGone }) => !isGone)
  const faults = isComplete ? differences(site, site.story) : harm(site)
  site.disarm()
  return [
    ...faults,
    ...(await checkBackupsArrive(site)),
    ...(isComplete ? [] : await giveUp(site, person)),
    ...(await checkOrdersEnd(site)),
  ]
}

/** Runs a story in the simulator and checks its invariants. */
export const tellStory = async ({ template, story, seed, disturb = NOTHING }: Asked): Promise<Told> => {
  const site = await createSite({ template, story, seed })
  const {
    world: { timeline, machines, cuts },
    judge,
  } = site
  const began = timeline.now()
  const person = sendPerson(site)
  const isFound = (): boolean => judge.faults.length > 0
  const isTime = (): boolean => isFound() || story.last === undefined || person.last === 'approved'
  const isDone = (): boolean =>
    wantsNothing(site, person) &&
    isWhole(site) &&
    cuts.size === 0 &&
    machines.every(({ isOn, isGone }) => isOn || isGone)
  const isStuck = stuck(site)
  try {
    await timeline.runUntil(isFound, BEGINS)
    await timeline.runUntil(isTime, LIMIT)
    disturb.begin(site)
    await timeline.runUntil(isFound, disturb.ms)
    const isOver = await timeline.runUntil(() => isDone() || isStuck() || isFound(), LIMIT)
    const seconds = Math.round((timeline.now() - began) / 1000)
    if (isOver) await rest(isFound, site)
    const told = { asked: person.asked, trace: site.trace, seconds, isSprung: !site.hasTrap() }
    const late = isOver
      ? []
      : [`after ${String(seconds)} s the run is still ${JSON.stringify(runOf(site.coordinator()))}`]
    if (isFound() || !isOver) return { ...told, faults: [...late, ...judge.faults] }
    return { ...told, faults: await faultsAtEnd(site, person) }
  } finally {
    await site.remove()
  }
}
