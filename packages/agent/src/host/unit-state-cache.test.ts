import { expect, it } from 'vitest'
import { createUnitStateCache } from './unit-state-cache.ts'

type World = { sub: string; isAlive: boolean; marker: number; now: number }

it.each<[string, string, Partial<World>, number]>([
  ['nothing changes', 'running', { now: 9_000 }, 1],
  ['the state is old', 'running', { now: 10_000 }, 2],
  ['its process has exited', 'running', { isAlive: false }, 2],
  ['it is still starting', 'start', { now: 2_000 }, 1],
  ['it has come up', 'start', { marker: 1 }, 2],
  ['it is about to be active', 'start-post', {}, 2],
])(
  'if %s, two readings of a unit in %s ask systemd as often as needed',
  async (...[, sub, change, expected]) => {
    const world = { sub, isAlive: true, marker: 0, now: 0 }
    let asked = 0
    const host = {
      units: { state: async () => ({ sub: world.sub, pid: 7, restarts: (asked += 1) }) },
      files: {
        stat: async () => ({ modifiedMs: world.marker }),
        has: async (path: string) => path === '/proc/7' && world.isAlive,
      },
    }
    const cache = createUnitStateCache(host as never, () => world.now)
    await cache.state('k3s')
    Object.assign(world, change)
    expect((await cache.state('k3s')).restarts).toBe(expected)
  },
)
