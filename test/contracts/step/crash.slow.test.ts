import { describe, expect, it } from 'vitest'
import { powerCycle, readK3sEventLog } from '../../kit/fake-host/fake-host.ts'
import { createStepCrashHarness } from './crash-harness.ts'
import { executeStepOnFakeHost } from './execute-order.ts'
import { findUnrecoveredFailures } from './inject-failures.ts'
import { createPreparedHostFactory } from './prepared-hosts.ts'
import { REJOIN_CASE } from './rejoin-case.ts'
import { orderForCase, STEP_TEST_CASES } from './step-case.ts'

const harness = createStepCrashHarness()
const fresh = createPreparedHostFactory()
/** These steps make at most one change to the host, in a single call. */
const ONE_CHANGE = new Set([
  'snapshot.copy',
  'node.drain',
  'volume.unmount',
  'node.label',
  'node.declare-off',
  'node.reinstate',
  'host.reboot',
  'etcd.remove',
  'chart.restart',
  'volume.keep',
  'agent.rekey',
  'volume.backup',
  'volume.copy',
  'workload.stop',
  'workload.start',
])

/** A dump that was partly loaded is never loaded again. */
const unexpected = (mismatches: readonly unknown[]) =>
  mismatches.filter((one) => !JSON.stringify(one).includes('the dump of shop/data was only partly loaded'))

describe.each(STEP_TEST_CASES)('step %s', (kind) => {
  it('a step killed before or after any journal append resumes and ends as if uninterrupted', async () => {
    const { crashPoints, mismatches } = await harness.crashAtEachPoint(kind, 'append', 1)
    expect(unexpected(mismatches)).toEqual([])
    expect(crashPoints).toBeGreaterThan(8)
  })

  it("a step that fails at any host change is undone or can be rerun, and k3s stays marked as Drover's", async () => {
    expect(await findUnrecoveredFailures(() => fresh(kind), kind, Infinity)).toEqual([])
  })
})

describe.each(STEP_TEST_CASES.filter((kind) => !kind.endsWith('.read')))('step %s', (kind) => {
  it('a step killed before or after any change to the host resumes and ends as if uninterrupted', async () => {
    const { crashPoints, mismatches } = await harness.crashAtEachPoint(kind, 'change', 1)
    expect(unexpected(mismatches)).toEqual([])
    // Each change has two crash points, and all other steps make at least two changes.
    expect(crashPoints).toBeGreaterThanOrEqual(ONE_CHANGE.has(kind) ? 2 : 4)
  })
})

describe.each(['append', 'change'] as const)('a server that rejoins etcd, interrupted at each %s', (name) => {
  it('resumes after a kill and ends as if uninterrupted', async () => {
    const { crashPoints, mismatches } = await harness.crashAtEachPoint(REJOIN_CASE, name, 1)
    expect(mismatches).toEqual([])
    expect(crashPoints).toBeGreaterThanOrEqual(8)
  })

  it('resumes after a power cut and gives up its data exactly once', async () => {
    const outcomes = new Set<string>()
    for (let point = 1; ; point += 1) {
      const root = await harness.fresh(REJOIN_CASE)
      if (!(await harness.runUntilCrash(root, REJOIN_CASE, { [name]: point }))) break
      powerCycle(root)
      const { type } = await executeStepOnFakeHost({ root, order: orderForCase(REJOIN_CASE) })
      outcomes.add([type, ...readK3sEventLog(root).filter((line) => line === 'rejoin')].join(' '))
    }
    expect([...outcomes]).toEqual(['DONE rejoin'])
  })
})
