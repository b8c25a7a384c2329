import { describe, expect, it } from 'vitest'
import { ledgerOf, powerCycle } from '../../kit/fake-host/fake-host.ts'
import { carryOut } from './carry-out.ts'
import { createCrashLane } from './crash-lane.ts'
import { CASES, orderOf } from './step-case.ts'

const lane = createCrashLane()

// These tests sample the crash points. crash.slow.test.ts covers all of them.
describe.each(CASES)('step %s', (kind) => {
  it(
    'reaches the same result when killed at every fifth crash point around journal appends',
    { timeout: 120_000 },
    async () => {
      const { places, otherwise } = await lane.killEverywhere(kind, 'append', 5)
      expect(otherwise).toEqual([])
      expect(places).toBeGreaterThan(2)
    },
  )
})

describe.each(CASES.filter((kind) => !kind.endsWith('.read')))('step %s', (kind) => {
  it('reaches the same result when killed at every tenth crash point around host changes', { timeout: 120_000 }, async () => {
    const { places, otherwise } = await lane.killEverywhere(kind, 'change', 10)
    expect(otherwise).toEqual([])
    expect(places).toBeGreaterThan(2)
  })
})

describe('a power cut', () => {
  it.each([4, 5, 6, 7, 8, 9, 10])(
    'at crash point %i of k3s.start still results in one initialization and a running server',
    async (append) => {
      const root = await lane.fresh('k3s.start')
      expect(await lane.dies(root, 'k3s.start', { append })).toBe(true)
      powerCycle(root)
      expect(await carryOut({ root, order: orderOf('k3s.start') })).toMatchObject({ type: 'DONE' })
      expect(ledgerOf(root).filter((line) => line === 'initialise')).toHaveLength(1)
    },
  )
})
