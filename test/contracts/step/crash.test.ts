import { describe, expect, it } from 'vitest'
import { k3sLedgerOf, powerCycle } from '../../kit/fake-host/fake-host.ts'
import { executeTestOrder } from './execute-order.ts'
import { createStepCrashHarness } from './crash-harness.ts'
import { STEP_CASES, orderForCase } from './step-case.ts'

const harness = createStepCrashHarness()

// These tests sample the crash points. crash.slow.test.ts covers all of them.
describe.each(STEP_CASES)('step %s', (kind) => {
  it(
    'reaches the same result when killed at every fifth crash point around journal appends',
    { timeout: 120_000 },
    async () => {
      const { crashPoints: places, mismatches: otherwise } = await harness.crashAtEachPoint(kind, 'append', 5)
      expect(otherwise).toEqual([])
      expect(places).toBeGreaterThan(2)
    },
  )
})

describe.each(STEP_CASES.filter((kind) => !kind.endsWith('.read')))('step %s', (kind) => {
  it(
    'reaches the same result when killed at every tenth crash point around host changes',
    { timeout: 120_000 },
    async () => {
      const { crashPoints: places, mismatches: otherwise } = await harness.crashAtEachPoint(
        kind,
        'change',
        10,
      )
      expect(otherwise).toEqual([])
      expect(places).toBeGreaterThan(2)
    },
  )
})

describe('a power cut', () => {
  it.each([4, 5, 6, 7, 8, 9, 10])(
    'at crash point %i of k3s.start still results in one initialization and a running server',
    async (append) => {
      const root = await harness.fresh('k3s.start')
      expect(await harness.runUntilCrash(root, 'k3s.start', { append })).toBe(true)
      powerCycle(root)
      expect(await executeTestOrder({ root, order: orderForCase('k3s.start') })).toMatchObject({
        type: 'DONE',
      })
      expect(k3sLedgerOf(root).filter((line) => line === 'initialise')).toHaveLength(1)
    },
  )
})
