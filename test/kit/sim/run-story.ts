import { loseHostPermanently, powerOffHost } from './agent.ts'
import { checkBackupsArrive, checkAllOrdersFinish } from './final-checks.ts'
import type { InjectedCrash } from './agent-state.ts'
import { scheduleFaults, scheduleClockJumps, FAULT_WINDOW_MS } from './faults.ts'
import { removeMember } from './etcd.ts'
import { checkForcedDeletion } from './force-delete.ts'
import { findCollateralDamage } from './collateral-damage.ts'
import { differencesFromSpec } from './outcome.ts'
import { latestRunState, startSimOperator, hasApprovedAll } from './operator.ts'
import type { SimOperator } from './operator-state.ts'
import { createSimEnvironment, type SimEnvironment } from './site.ts'
import type { SimScenario } from './stories.ts'
import { randomBetween, COORDINATOR_NAME, type RemovalReaction, type SimEvent } from './simulation.ts'

/**
 * The result of a simulated scenario: invariant violations, the messages shown when the operator's attention
 * was needed, the trace, the simulated duration in seconds, and whose injected crash never fired.
 */
export type SimScenarioResult = {
  readonly faults: readonly string[]
  readonly asked: readonly string[]
  readonly trace: readonly string[]
  readonly seconds: number
  readonly pendingCrashes: readonly string[]
  readonly calls: Readonly<Record<string, number>>
}

/** A set of faults to inject into a simulation, and their maximum duration in simulated ms. */
export type FaultInjection = { readonly ms: number; readonly begin: (site: SimEnvironment) => void }

/** The scenario and random seed to run. No faults are injected if `disturb` is omitted. */
export type SimScenarioOptions = {
  readonly template: string
  readonly story: SimScenario
  readonly seed: number
  readonly disturb?: FaultInjection
}

const TIMEOUT_MS = 3 * 3_600_000
const QUIET_MS = 45_000
/** A plan that can still make progress starts a step within this time. After that it counts as stuck. */
const IDLE_MS = 240_000
/** Every host has reported its inventory by this time. */
const WARM_UP_MS = 4_000
const NO_FAULTS: FaultInjection = { ms: 0, begin: () => undefined }

/** Injects random faults that are derived from the seed. */
export const RANDOM_FAULTS: FaultInjection = {
  ms: FAULT_WINDOW_MS,
  begin: ({ state: sim, agents, coordinator, trapCommit, story: { jumps } }) => {
    const targets = { state: sim, agents, coordinator, trapCommit }
    scheduleFaults(targets)
    if (jumps === true) scheduleClockJumps(targets)
  },
}

/** Injects random faults, and also loses one host permanently. */
export const RANDOM_FAULTS_WITH_LOST_HOST: FaultInjection = {
  ms: FAULT_WINDOW_MS,
  begin: (site) => {
    const { agents, state: sim } = site
    const agent = agents[randomBetween(sim, 0, agents.length - 1)]
    if (agent !== undefined)
      sim.timeline.after(randomBetween(sim, 0, FAULT_WINDOW_MS), () => loseHostPermanently(agent))
    RANDOM_FAULTS.begin(site)
  },
}

/** Kills each host's Drover agent, or cuts its power, at a given crash point before or after a journal append. */
export const crashAtJournalAppend = (names: readonly string[], trap: InjectedCrash): FaultInjection => ({
  ms: 0,
  begin: ({ agents }) => {
    for (const agent of agents) if (names.includes(agent.machine.name)) agent.trap = { ...trap }
  },
})

/** Kills the coordinator at a given crash point before or after a database commit. */
export const crashAtCommit = (left: number): FaultInjection => ({
  ms: 0,
  begin: (site) => site.trapCommit(left),
})

/** Cuts a host's power `ms` after an event on it, for 20 s or permanently. */
export const powerCutAfter = (what: SimEvent['what'], ms: number, isPermanent = false): FaultInjection => ({
  ms: 0,
  begin: (site) => {
    const { timeline } = site.state
    const poll = (): void => {
      const event = site.checker.events.find((one) => one.what === what)
      const agent = site.agents.find(({ machine }) => machine.name === event?.machine)
      timeline.after(agent === undefined ? 50 : ms, () => {
        if (agent === undefined) poll()
        else if (isPermanent) loseHostPermanently(agent)
        else powerOffHost(agent, { forMs: 20_000, isOrderly: false })
      })
    }
    poll()
  },
})

/**
 * Removes a server's etcd member behind Drover's back, once it has its data as a learner or has served as a
 * voter. With `isOff`, the server is without power at that time.
 */
export const removeMemberOf = (
  name: string,
  {
    as,
    isOff,
    reaction,
  }: { readonly as: 'learner' | 'voter'; readonly isOff: boolean; readonly reaction: RemovalReaction },
): FaultInjection => ({
  ms: 0,
  begin: ({ state: sim, agents }) => {
    sim.conditions.removal = reaction
    const agent = agents.find(({ machine }) => machine.name === name)
    const poll = (): void => {
      const k3s = agent?.machine.k3s
      const own = as === 'learner' || k3s?.api === true ? k3s?.etcd : null
      if (agent === undefined || !own) return void sim.timeline.after(50, poll)
      if (isOff) powerOffHost(agent, { forMs: 20_000, isOrderly: false })
      removeMember(sim, own.store, { id: own.member, by: null })
    }
    poll()
  },
})

/** Partitions hosts from the coordinator for `ms`. They can still reach each other. */
export const partitionFromCoordinator = (names: readonly string[], ms: number): FaultInjection => ({
  ms,
  begin: ({ state: { cuts, timeline } }) => {
    const directions = names.flatMap((name) => [`${name}>${COORDINATOR_NAME}`, `${COORDINATOR_NAME}>${name}`])
    for (const direction of directions) cuts.add(direction)
    timeline.after(ms, () => {
      for (const direction of directions) cuts.delete(direction)
    })
  },
})

/**
 * Keeps simulating after the plan has finished, to check that nothing else happens. A host that loses power
 * during background work, such as a backup upload, gets time to come back.
 */
const waitForQuiet = async (hasViolation: () => boolean, site: SimEnvironment): Promise<void> => {
  const { timeline, machines } = site.state
  const coordinator = site.coordinator()
  const before = machines.map(({ boots }) => boots)
  await timeline.runUntil(hasViolation, QUIET_MS)
  if (machines.some(({ boots, isOn, isGone }, index) => (!isOn && !isGone) || boots !== before[index]))
    await timeline.runUntil(hasViolation, 3 * QUIET_MS)
  // A coordinator that died meanwhile needs time to restart and detect unreachable hosts.
  if (site.coordinator() !== coordinator) await timeline.runUntil(hasViolation, 3 * QUIET_MS)
}

/**
 * Returns a predicate that is true once a plan is stuck on a permanently lost host: everything else has been
 * up for a while, and no step has started.
 */
const createStuckDetector = ({
  state: { timeline, machines, cuts },
  checker,
  coordinator,
}: SimEnvironment): (() => boolean) => {
  let lastDisruptedAt = timeline.now()
  return () => {
    if (cuts.size > 0 || machines.some(({ isOn, isGone }) => !isOn && !isGone))
      lastDisruptedAt = timeline.now()
    return (
      machines.some(({ isGone }) => isGone) &&
      timeline.now() - lastDisruptedAt >= IDLE_MS &&
      checker.isIdleFor(IDLE_MS) &&
      latestRunState(coordinator())?.kind !== 'running'
    )
  }
}

/**
 * True if the plan has finished on every host that isn't permanently lost, including hosts that were skipped
 * while offline.
 */
const isRunComplete = ({ coordinator, state: { machines } }: SimEnvironment): boolean => {
  const state = latestRunState(coordinator())
  const left = state?.kind === 'done' ? (state.left ?? []) : []
  return state?.kind === 'done' && left.every((id) => machines.some((one) => one.id === id && one.isGone))
}

/** Checks the cluster's final state. A cluster with a permanently lost host is then deleted. */
const faultsAtEnd = async (site: SimEnvironment, operator: SimOperator): Promise<readonly string[]> => {
  const isComplete = site.state.machines.every(({ isGone }) => !isGone)
  const faults = isComplete ? differencesFromSpec(site, site.story) : findCollateralDamage(site)
  site.disarm()
  return [
    ...faults,
    ...(await checkBackupsArrive(site)),
    ...(isComplete ? [] : await checkForcedDeletion(site, operator)),
    ...(await checkAllOrdersFinish(site)),
  ]
}

/** Runs a scenario in the simulator and checks its invariants. */
export const runSimScenario = async ({
  template,
  story,
  seed,
  disturb = NO_FAULTS,
}: SimScenarioOptions): Promise<SimScenarioResult> => {
  const site = await createSimEnvironment({ template, story, seed })
  const {
    state: { timeline, machines, cuts },
    checker,
  } = site
  const began = timeline.now()
  const operator = startSimOperator(site)
  const hasViolation = (): boolean => checker.faults.length > 0
  const isTime = (): boolean => hasViolation() || story.last === undefined || operator.last === 'approved'
  const isDone = (): boolean =>
    hasApprovedAll(site, operator) &&
    isRunComplete(site) &&
    cuts.size === 0 &&
    machines.every(({ isOn, isGone }) => isOn || isGone)
  const isStuck = createStuckDetector(site)
  try {
    await timeline.runUntil(hasViolation, WARM_UP_MS)
    await timeline.runUntil(isTime, TIMEOUT_MS)
    disturb.begin(site)
    await timeline.runUntil(hasViolation, disturb.ms)
    const isOver = await timeline.runUntil(() => isDone() || isStuck() || hasViolation(), TIMEOUT_MS)
    const seconds = Math.round((timeline.now() - began) / 1000)
    if (isOver) await waitForQuiet(hasViolation, site)
    const result = {
      asked: operator.asked,
      trace: site.trace,
      seconds,
      pendingCrashes: site.pendingCrashes(),
      calls: Object.fromEntries(site.state.calls),
    }
    const late = isOver
      ? []
      : [`after ${String(seconds)} s the run is still ${JSON.stringify(latestRunState(site.coordinator()))}`]
    if (hasViolation() || !isOver) return { ...result, faults: [...late, ...checker.faults] }
    return { ...result, faults: await faultsAtEnd(site, operator) }
  } finally {
    await site.remove()
  }
}
