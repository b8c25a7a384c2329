import { describe, expect, it } from 'vitest'
import { readK3sEventLog, powerCycle } from '../../kit/fake-host/fake-host.ts'
import { executeStepOnFakeHost } from './execute-order.ts'
import { createStepCrashHarness } from './crash-harness.ts'
import { STEP_TEST_CASES, orderForCase } from './step-case.ts'

const harness = createStepCrashHarness()

// These tests sample the crash points of the steps that can cost a host or its data. crash.slow.test.ts covers
// all points of all steps.
const RISKY_CASES = STEP_TEST_CASES.filter((kind) =>
  /^(?:k3s\.(?:config|start|to-etcd|restore)|binary\.install|etcd\.remove|firewall\.stage|agent\.update|host\.reboot)$/.test(
    kind,
  ),
)

describe.each(RISKY_CASES)('step %s', (kind) => {
  it(
    'a step killed at every fifth journal crash point resumes and ends as if uninterrupted',
    { timeout: 120_000 },
    async () => {
      const { crashPoints, mismatches } = await harness.crashAtEachPoint(kind, 'append', 5)
      expect(mismatches).toEqual([])
      expect(crashPoints).toBeGreaterThan(2)
    },
  )
})

describe.each(RISKY_CASES)('step %s', (kind) => {
  it(
    'a step killed at every tenth crash point in its host changes resumes and ends as if uninterrupted',
    { timeout: 120_000 },
    async () => {
      const { crashPoints, mismatches } = await harness.crashAtEachPoint(kind, 'change', 10)
      expect(mismatches).toEqual([])
      expect(crashPoints).toBeGreaterThan(2)
    },
  )
})

describe('a power cut', () => {
  it.each([4, 5, 6, 7, 8, 9, 10])(
    'after a power cut at crash point %i, the k3s.start step finishes and initializes only once',
    async (append) => {
      const root = await harness.fresh('k3s.start')
      expect(await harness.runUntilCrash(root, 'k3s.start', { append })).toBe(true)
      powerCycle(root)
      expect(await executeStepOnFakeHost({ root, order: orderForCase('k3s.start') })).toMatchObject({
        type: 'DONE',
      })
      expect(readK3sEventLog(root).filter((line) => line === 'initialise')).toHaveLength(1)
    },
  )
})
