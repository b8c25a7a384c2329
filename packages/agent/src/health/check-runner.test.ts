import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createCheckRunner } from './check-runner.ts'
import { type CheckOutcome, type CheckResult, failed, PASSED } from './check.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const setUp = () => {
  const onChange = vi.fn<() => void>()
  const runner = createCheckRunner({
    timeoutMs: 20_000,
    monotonic: Date.now,
    onChange,
    onMiss: () => undefined,
  })
  const see = async (result: CheckOutcome, isRequested = false): Promise<string | undefined> => {
    await vi.advanceTimersByTimeAsync(5_000)
    await runner.run(async () => result, isRequested)
    return runner.result()?.reason ?? runner.result()?.status
  }
  return { runner, see, onChange }
}

it('one miss changes nothing, two fail, and the first pass recovers', async () => {
  const { see } = setUp()
  const miss = failed('Broken')
  const seen = []
  for (const result of [miss, PASSED, miss, PASSED, miss, miss, PASSED]) seen.push(await see(result))
  expect(seen).toEqual(['CheckPending', 'passed', 'passed', 'passed', 'passed', 'Broken', 'passed'])
})

it('a requested run reports the first miss, unless it has a grace period', async () => {
  const { see } = setUp()
  expect(await see(failed('Broken'), true)).toBe('Broken')
  await see(PASSED)
  const slow = failed('Slow', { graceMs: 10_000 })
  expect([await see(slow, true), await see(slow), await see(slow)]).toEqual(['passed', 'passed', 'Slow'])
})

it('each part of a check has its own grace period', async () => {
  const { see } = setUp()
  const first = failed('First', { graceMs: 12_000 })
  const second = failed('Second', { graceMs: 12_000 })
  await see([PASSED, PASSED])
  const seen = []
  for (const parts of [
    [first, PASSED],
    [first, PASSED],
    [first, second],
    [PASSED, second],
    [PASSED, second],
    [PASSED, second],
  ])
    seen.push(await see(parts))
  expect(seen).toEqual(['passed', 'passed', 'passed', 'passed', 'passed', 'Second'])
})

it('a hanging check becomes unknown, and is not started again until it ends', async () => {
  const { runner, see } = setUp()
  const hang = Promise.withResolvers<CheckResult>()
  const check = vi.fn<() => Promise<CheckResult>>(() => hang.promise)
  await see(PASSED)
  void runner.run(check, false)
  await vi.advanceTimersByTimeAsync(20_000)
  await runner.run(check, false)
  expect(runner.result()).toEqual({ status: 'unknown', reason: 'CheckTimedOut' })
  expect(check).toHaveBeenCalledTimes(1)
  hang.resolve(PASSED)
  expect(await see(PASSED)).toBe('passed')
})

it('a reset discards the result of the run that is under way', async () => {
  const { runner } = setUp()
  const running = runner.run(async () => failed('Stale', { graceMs: 0 }), false)
  runner.reset()
  await running
  expect(runner.result()).toBeUndefined()
})

it('evidence is cut and masked, and a changed counter in it causes no report', async () => {
  const { runner, see, onChange } = setUp()
  for (const wait of ['10s', '2m40s'])
    await see(failed('Broken', { graceMs: 0, evidence: `back-off ${wait} token=hunter22 ${'x '.repeat(9)}` }))
  expect(onChange).toHaveBeenCalledTimes(1)
  expect(runner.result()?.evidence).toContain('token=[secret]')
  await see(failed('Broken', { graceMs: 0, evidence: 'x'.repeat(999) }))
  expect(runner.result()?.evidence).toHaveLength(400)
})
