import { type CoordinatorMachine, openFailoverSite } from '../test/kit/failover/failover-site.ts'
import type { ResidentAgent } from '../test/kit/wire/resident-agent.ts'
import { until } from '../test/lab/until.ts'
import type { BenchRow } from './row.ts'

const HOSTS = 20
const KILLS = 3

type Outage = { readonly apiS: number; readonly agentsS: number }

const awaitAgents = (agents: readonly ResidentAgent[], { url }: CoordinatorMachine) =>
  until('the agents', () => (agents.every((agent) => agent.connectedTo() === url) ? true : null), {
    everyMs: 50,
    limitMs: 180_000,
  })

const timeTakeover = async (
  agents: readonly ResidentAgent[],
  standby: CoordinatorMachine,
): Promise<Outage> => {
  const began = performance.now()
  await standby.becomes('ok')
  const apiS = (performance.now() - began) / 1000
  await awaitAgents(agents, standby)
  return { apiS, agentsS: (performance.now() - began) / 1000 }
}

const slowest = (values: readonly number[]): string => `${Math.max(...values).toFixed(1)} s`

/**
 * Kills the active one of two coordinators a few times, and then freezes it. The agents have their usual
 * timing.
 */
export const measureFailover = async (): Promise<readonly BenchRow[]> => {
  const site = await openFailoverSite()
  try {
    let active = await site.startFirst('postgres')
    let standby = await site.startStandby(active)
    const agents = await site.startAgents(HOSTS, { times: { retry: null, search: 20_000 } })
    const kills: Outage[] = []
    while (kills.length < KILLS) {
      active.signal('SIGKILL')
      kills.push(await timeTakeover(agents, standby))
      ;[active, standby] = [standby, active]
      await standby.serve('standby')
    }
    active.signal('SIGSTOP')
    const freeze = await timeTakeover(agents, standby)
    const killed = `after a kill, slowest of ${String(KILLS)}`
    return [
      { name: `failover: API back ${killed}`, value: slowest(kills.map(({ apiS }) => apiS)), limit: '5 s' },
      {
        name: `failover: ${String(HOSTS)} agents back ${killed}`,
        value: slowest(kills.map(({ agentsS }) => agentsS)),
        limit: '20 s',
      },
      { name: 'failover: API back after a freeze', value: slowest([freeze.apiS]) },
      {
        name: `failover: ${String(HOSTS)} agents back after a freeze`,
        value: slowest([freeze.agentsS]),
        limit: '20 s',
      },
    ]
  } finally {
    await site.close()
  }
}
