import { killStepProcesses, killAgentMainProcess, powerOffHost } from './agent.ts'
import type { SimAgent } from './agent-state.ts'
import type { SimCoordinator } from './coordinator.ts'
import { killK3s } from './systemd.ts'
import { randomBetween, COORDINATOR_NAME, type Simulation } from './simulation.ts'

/**
 * The parts of a simulation that faults act on. `trapCommit(n)` kills the coordinator at the n-th crash point
 * from now. There is one before and one after each database commit.
 */
export type FaultTargets = {
  readonly state: Simulation
  readonly agents: readonly SimAgent[]
  readonly coordinator: () => SimCoordinator | null
  readonly trapCommit: (left: number) => void
}

type Fault = (targets: FaultTargets, agent: SimAgent) => void | Promise<void>

const cut = ({ state: sim }: FaultTargets, directions: readonly string[], ms: number): void => {
  const added = directions.filter((direction) => !sim.cuts.has(direction))
  sim.note(`cut for ${String(Math.round(ms / 1000))} s: ${added.join(' ')}`)
  for (const direction of added) sim.cuts.add(direction)
  sim.timeline.after(ms, () => {
    for (const direction of added) sim.cuts.delete(direction)
  })
}

/** Randomly picks one direction of a connection, or both. */
const randomDirections = ({ state: sim }: FaultTargets, a: string, b: string): readonly string[] => {
  const directions = [`${a}>${b}`, `${b}>${a}`]
  const choice = randomBetween(sim, 0, 2)
  return choice === 2 ? directions : directions.slice(choice, choice + 1)
}

const cutFromCoordinator: Fault = (targets, { machine }) =>
  cut(
    targets,
    randomDirections(targets, machine.name, COORDINATOR_NAME),
    randomBetween(targets.state, 2_000, 120_000),
  )

const cutFromPeer: Fault = (targets, { machine }) => {
  const others = targets.agents.filter((agent) => agent.machine !== machine)
  const other = others[randomBetween(targets.state, 0, others.length - 1)]
  if (other !== undefined)
    cut(
      targets,
      randomDirections(targets, machine.name, other.machine.name),
      randomBetween(targets.state, 2_000, 90_000),
    )
}

/** Partitions a host from all other hosts, and half of the time from the coordinator too. */
const cutFromAll: Fault = (targets, { machine }) => {
  const others = [
    ...targets.agents.map((agent) => agent.machine.name),
    ...(targets.state.random() < 0.5 ? [COORDINATOR_NAME] : []),
  ].filter((name) => name !== machine.name)
  cut(
    targets,
    others.flatMap((name) => [`${machine.name}>${name}`, `${name}>${machine.name}`]),
    randomBetween(targets.state, 3_000, 60_000),
  )
}

const logged =
  (what: string, fault: Fault): Fault =>
  (targets, agent) => {
    targets.state.note(`${agent.machine.name}: ${what}`)
    return fault(targets, agent)
  }

const trap: Fault = ({ state: sim }, agent) => {
  agent.trap = { left: randomBetween(sim, 1, 12), what: sim.random() < 0.5 ? 'power' : 'process' }
}

const FAULTS: readonly Fault[] = [
  cutFromCoordinator,
  cutFromCoordinator,
  cutFromPeer,
  cutFromPeer,
  cutFromAll,
  trap,
  trap,
  logged('the agent is killed', (_victims, agent) => killAgentMainProcess(agent)),
  logged('its step is killed', (_victims, agent) => killStepProcesses(agent)),
  logged('k3s is killed', ({ state: sim }, { machine }) => killK3s(sim, machine)),
  ({ state: sim }, agent) =>
    powerOffHost(agent, { forMs: randomBetween(sim, 8_000, 60_000), isOrderly: false }),
  ({ state: sim }, agent) =>
    powerOffHost(agent, { forMs: randomBetween(sim, 8_000, 30_000), isOrderly: true }),
  ({ state: sim }, agent) =>
    powerOffHost(agent, { forMs: randomBetween(sim, 180_000, 1_200_000), isOrderly: false }),
  ({ state: sim, trapCommit }) => trapCommit(randomBetween(sim, 1, 25)),
  async ({ state: sim, coordinator }) => {
    sim.note('the coordinator is killed')
    await coordinator()?.kill()
  },
]

/**
 * Schedules up to two jumps of the coordinator's system clock, by up to two hours either way. Each restarts
 * the coordinator so it uses the new time.
 */
export const scheduleClockJumps = ({ state: sim, coordinator }: FaultTargets): void => {
  for (let count = randomBetween(sim, 0, 2); count > 0; count -= 1)
    sim.timeline.after(randomBetween(sim, 0, FAULT_WINDOW_MS), async () => {
      sim.clock.ahead += randomBetween(sim, -7_200_000, 7_200_000)
      sim.note(`the coordinator's clock is ${String(Math.round(sim.clock.ahead / 1000))} s ahead`)
      await coordinator()?.kill()
    })
}

/** Faults start within this time. */
export const FAULT_WINDOW_MS = 100_000

/**
 * Schedules seeded random faults within `FAULT_WINDOW_MS`, most of them early. Also randomizes the network
 * conditions and host speed.
 */
export const scheduleFaults = (targets: FaultTargets): void => {
  const { state: sim, agents } = targets
  Object.assign(sim.conditions, {
    delay: randomBetween(sim, 2, 800),
    twice: randomBetween(sim, 0, 15),
    late: randomBetween(sim, 0, 8),
  })
  sim.conditions.slow = 1 + sim.random() * 4
  const count = randomBetween(sim, 4, 18)
  for (let index = 0; index < count; index += 1) {
    const fault = FAULTS[randomBetween(sim, 0, FAULTS.length - 1)]
    const agent = agents[randomBetween(sim, 0, agents.length - 1)]
    if (fault !== undefined && agent !== undefined)
      sim.timeline.after(randomBetween(sim, 0, FAULT_WINDOW_MS * sim.random()), () => fault(targets, agent))
  }
  sim.timeline.after(FAULT_WINDOW_MS, () => {
    Object.assign(sim.conditions, { delay: 20, twice: 0, late: 0 })
    for (const agent of agents) agent.trap = null
  })
}
