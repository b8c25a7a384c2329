import type { ProblemReason } from '@drover/protocol/health'
import { crashing } from '@drover/test/kit/coordinator/use-health.ts'
import { expect, it } from 'vitest'
import { baselineOf, checkEarlierItem, faultOfProblem } from './health-gate.ts'
import type { RolloutItem } from './rollout.ts'

const faultsOf = (reason: ProblemReason | null) =>
  reason === null ? [] : [faultOfProblem(crashing('shop/web', { reason }), reason)]

it.each([
  [null, 'TooFewPodsReady', 'failed'],
  ['TooFewPodsReady', 'TooFewPodsReady', 'done'],
  ['TooFewPodsReady', 'CrashLoopBackOff', 'failed'],
  ['CrashLoopBackOff', 'TooFewPodsReady', 'done'],
] as const)('a change that takes a workload from %s to %s is %s', (before, after, state) => {
  const item = { state: 'done', baseline: baselineOf(faultsOf(before)) } as RolloutItem
  expect(checkEarlierItem(item, faultsOf(after)).state).toBe(state)
})
