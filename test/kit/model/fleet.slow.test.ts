import { expect, it, onTestFinished } from 'vitest'
import { cancelChange, changeTemplate, fleetLayout } from './fleet-events.ts'
import { createFleetCheck } from './fleet-promises.ts'
import { boot } from './machine.ts'
import { ModelSite } from './site.ts'
import { DAY, HOUR, MINUTE } from './specs.ts'
import { emptyMemory } from './turn.ts'

const BOXES = Number(process.env['DROVER_MODEL_BOXES'] ?? 300)
/** Shops open and close only at these hours, so that the simulation can skip the time in between. */
const SWITCH_HOURS = [6, 10, 20]
const OPENING_HOURS = [
  [6, 20],
  [10, 20],
  [20, 6],
  [6, 20],
  [10, 6],
  [20, 10],
  [0, 24],
] as const
const CHANGES: Readonly<Record<number, 'good' | 'bad'>> = {
  1: 'good',
  7: 'good',
  8: 'bad',
  15: 'good',
  24: 'good',
}
const DEAD = { name: 'box-7', fromDay: 12 }

const switchBoxes = (site: ModelSite, day: number, hour: number): void => {
  for (const [at, machine] of site.world.machines.entries()) {
    const [from, to] = OPENING_HOURS[at % OPENING_HOURS.length]
    const isOpen = from < to ? hour >= from && hour < to : hour >= from || hour < to
    if (machine.name === DEAD.name && day >= DEAD.fromDay) machine.power = 'lost'
    else if (isOpen) boot(machine, site.now)
    else machine.power = 'off'
  }
}

const isBusy = ({ state }: ModelSite): boolean =>
  [...state.orders.values()].some(({ endedAt, host }) => endedAt === null && state.live.get(host)?.online) ||
  [...state.rollouts.values()].some((rollout) => rollout.state === 'running' && rollout.message === null)

/** Two ticks after a box has settled are enough for an alert. */
const passUntil = async (site: ModelSite, end: number): Promise<void> => {
  for (const ms of [5_000, 6 * MINUTE, MINUTE]) {
    if (site.now + ms < end) await site.tick(ms)
    while (isBusy(site) && site.now < end) await site.tick(25_000)
  }
  await site.tick(Math.max(0, end - site.now))
}

it(
  'in 30 days with five changes, all boxes end on the last one, and only the bad one and a dead box alert',
  { timeout: 3_600_000 },
  async () => {
    const template = await ModelSite.createTemplate(0, fleetLayout(BOXES))
    onTestFinished(() => template.removeTemplate())
    const site = await template.copy()
    onTestFinished(() => site.remove())
    const scope = { site, memory: emptyMemory() }
    const check = createFleetCheck(scope)
    const alerts = new Set<string>()
    site.afterTick = async () => {
      expect(check()).toBeNull()
      for (const { sentence } of await site.openAlerts()) alerts.add(sentence)
    }

    const midnight = Math.floor(site.now / DAY) * DAY
    for (let day = 0; day < 30; day += 1)
      for (const hour of SWITCH_HOURS) {
        const at = midnight + day * DAY + hour * HOUR
        // The engineer goes home just before most shops close, and cancels a bad change in the morning.
        if (hour === 20 && day in CHANGES) {
          await passUntil(site, at - 5 * MINUTE)
          await changeTemplate(scope, CHANGES[day])
        }
        await passUntil(site, at)
        if (hour === 10 && CHANGES[day - 1] === 'bad') await cancelChange(scope)
        switchBoxes(site, day, hour)
      }

    const { fleetChanges } = scope.memory
    const behind = site.world.machines.filter(({ startedChange }) => startedChange !== fleetChanges[4].change)
    expect(behind.map(({ name }) => name)).toEqual([DEAD.name])
    expect([...alerts].toSorted()).toEqual([
      expect.stringContaining('All hosts in shop-7 have been unreachable'),
      expect.stringMatching(/^Cluster DNS .* doesn't answer box-1\b/),
      expect.stringContaining(`rollout ${fleetChanges[2].rollout} stopped at shop-1:`),
    ])
  },
)
