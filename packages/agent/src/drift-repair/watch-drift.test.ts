import { expect, test } from 'vitest'
import type { HostWriter } from '../host/host.ts'
import { watchDrift } from './watch-drift.ts'
import type { DriftRepair } from './drift-repair.ts'

type Fault = 'gone' | 'differs'

/**
 * A drift watcher on a fake host that the test controls. Scheduled checks and monitor output only happen when
 * the test triggers them.
 */
const createFixture = () => {
  const state = {
    fault: null as Fault | null,
    isManaged: true,
    isForbidden: false,
    isAtRest: true,
    isBroken: false,
    mended: 0,
    followed: 0,
    schedule: [] as { readonly observe: () => void; readonly ms: number }[],
    onOutput: (): void => undefined,
    lines: [] as string[],
  }
  const definition: DriftRepair<'images', Fault | null, Fault> = {
    name: 'the thing',
    fact: 'images',
    createFactReader:
      (_host, { observe, repairs }) =>
      async () => ({ seen: String(await observe()), repairs: String(repairs()) }),
    observe: async () => state.fault,
    detect: (seen) => seen,
    repair: async () => {
      if (state.isBroken) throw new Error('it is stuck')
      state.mended += 1
      state.fault = null
    },
    logMessages: { gone: 'it was gone', differs: 'it had been changed' },
    isForbidden: async () => state.isForbidden,
    repairsDuringOrders: false,
    transientFaults: ['differs'],
    monitor: { tool: 'ip', args: ['monitor'], isManaged: () => state.isManaged },
  }
  const watcher = watchDrift(definition)({
    host: {} as HostWriter,
    isAtRest: () => state.isAtRest,
    monitor: (_tool, _args, { onOutput }) => {
      state.followed += 1
      state.onOutput = onOutput
      return () => void (state.followed -= 1)
    },
    log: (line) => state.lines.push(line),
    schedule: (observe, ms) => {
      state.schedule.push({ observe, ms })
      return () => undefined
    },
  })
  return { world: state, ...watcher }
}

test('repairs a fault immediately, logs and counts it, and reports the repaired state', async () => {
  const { world: state, read } = createFixture()
  expect(await read()).toEqual({ seen: 'null', repairs: '0' })
  state.fault = 'gone'
  expect(await read()).toEqual({ seen: 'null', repairs: '1' })
  expect(state.lines).toEqual(['it was gone'])
})

test('repairs a possibly transient fault only when a scheduled second check also finds it', async () => {
  const { world: state, read } = createFixture()
  state.fault = 'differs'
  expect(await read()).toEqual({ seen: 'differs', repairs: '0' })
  expect(state.schedule.at(-1)?.ms).toBe(1_000)
  state.fault = null
  await read()
  state.fault = 'differs'
  expect(await read()).toEqual({ seen: 'differs', repairs: '0' })
  expect(await read()).toEqual({ seen: 'null', repairs: '1' })
})

test.each([{ isForbidden: true }, { isAtRest: false }])(
  'the drift watcher repairs nothing if repairs are forbidden or a step is running: %o',
  async (change) => {
    const { world: state, read } = createFixture()
    Object.assign(state, { fault: 'gone', ...change })
    expect(await read()).toEqual({ seen: 'gone', repairs: '0' })
  },
)

test('the drift watcher runs a change monitor only while needed, and rechecks on its output', async () => {
  const { world: state, read, stop } = createFixture()
  state.isManaged = false
  await read()
  expect(state.followed).toBe(0)
  state.isManaged = true
  await read()
  await read()
  expect([state.followed, state.schedule.map(({ ms }) => ms)]).toEqual([1, [0]])
  state.fault = 'gone'
  state.onOutput()
  expect(await read()).toEqual({ seen: 'null', repairs: '1' })
  stop()
  expect(state.followed).toBe(0)
  state.fault = 'gone'
  expect(await read()).toEqual({ seen: 'gone', repairs: '1' })
})

test('the drift watcher logs a failed repair and still reports the observed state', async () => {
  const { world: state, read } = createFixture()
  Object.assign(state, { fault: 'gone', isBroken: true })
  expect(await read()).toEqual({ seen: 'gone', repairs: '0' })
  expect(state.lines).toEqual(['drift repair failed for the thing: it is stuck'])
})
