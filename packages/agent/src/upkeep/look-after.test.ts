import { expect, test } from 'vitest'
import type { HostWriter } from '../host/host.ts'
import { lookAfter } from './look-after.ts'
import type { Upkeep } from './upkeep.ts'

type Fault = 'gone' | 'differs'

/**
 * A drift watcher on a fake host that the test controls. Scheduled checks and monitor output only happen when
 * the test triggers them.
 */
const keeping = () => {
  const world = {
    fault: null as Fault | null,
    isKept: true,
    isForbidden: false,
    isAtRest: true,
    isBroken: false,
    mended: 0,
    followed: 0,
    again: [] as { readonly look: () => void; readonly ms: number }[],
    onOutput: (): void => undefined,
    lines: [] as string[],
  }
  const upkeep: Upkeep<'images', Fault | null, Fault> = {
    name: 'the thing',
    fact: 'images',
    tell:
      (_host, { look, repairs }) =>
      async () => ({ seen: String(await look()), repairs: String(repairs()) }),
    look: async () => world.fault,
    judge: (seen) => seen,
    mend: async () => {
      if (world.isBroken) throw new Error('it is stuck')
      world.mended += 1
      world.fault = null
    },
    said: { gone: 'it was gone', differs: 'it had been changed' },
    isForbidden: async () => world.isForbidden,
    besideOrders: false,
    mayPass: ['differs'],
    follow: { tool: 'ip', args: ['monitor'], isKept: () => world.isKept },
  }
  const kept = lookAfter(upkeep)({
    host: {} as HostWriter,
    isAtRest: () => world.isAtRest,
    follow: (_tool, _args, { onOutput }) => {
      world.followed += 1
      world.onOutput = onOutput
      return () => void (world.followed -= 1)
    },
    log: (line) => world.lines.push(line),
    again: (look, ms) => {
      world.again.push({ look, ms })
      return () => undefined
    },
  })
  return { world, ...kept }
}

test('repairs a fault immediately, logs and counts it, and reports the repaired state', async () => {
  const { world, read } = keeping()
  expect(await read()).toEqual({ seen: 'null', repairs: '0' })
  world.fault = 'gone'
  expect(await read()).toEqual({ seen: 'null', repairs: '1' })
  expect(world.lines).toEqual(['it was gone'])
})

test('repairs a possibly transient fault only when a scheduled second check also finds it', async () => {
  const { world, read } = keeping()
  world.fault = 'differs'
  expect(await read()).toEqual({ seen: 'differs', repairs: '0' })
  expect(world.again.at(-1)?.ms).toBe(1_000)
  world.fault = null
  await read()
  world.fault = 'differs'
  expect(await read()).toEqual({ seen: 'differs', repairs: '0' })
  expect(await read()).toEqual({ seen: 'null', repairs: '1' })
})

test.each([{ isForbidden: true }, { isAtRest: false }])('repairs nothing when %o', async (change) => {
  const { world, read } = keeping()
  Object.assign(world, { fault: 'gone', ...change })
  expect(await read()).toEqual({ seen: 'gone', repairs: '0' })
})

test('runs the monitor program only while there is something to maintain, and checks on its output', async () => {
  const { world, read, stop } = keeping()
  world.isKept = false
  await read()
  expect(world.followed).toBe(0)
  world.isKept = true
  await read()
  await read()
  expect([world.followed, world.again.map(({ ms }) => ms)]).toEqual([1, [0]])
  world.fault = 'gone'
  world.onOutput()
  expect(await read()).toEqual({ seen: 'null', repairs: '1' })
  stop()
  expect(world.followed).toBe(0)
  world.fault = 'gone'
  expect(await read()).toEqual({ seen: 'gone', repairs: '1' })
})

test('logs a failed repair and still reports the fact', async () => {
  const { world, read } = keeping()
  Object.assign(world, { fault: 'gone', isBroken: true })
  expect(await read()).toEqual({ seen: 'gone', repairs: '0' })
  expect(world.lines).toEqual(["can't keep up the thing: it is stuck"])
})
