import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** The slowest test files, slowest first. Starting one of them last would leave the other cores idle. */
export const SLOWEST_TEST_FILES = [
  'test/kit/sim/every-crash-point/coordinator.slow.test.ts',
  'test/kit/sim/every-crash-point/power.slow.test.ts',
  'test/kit/sim/every-crash-point/agent.slow.test.ts',
  'test/kit/sim/seeds.slow.test.ts',
  'test/lab/ha-partitions.slow.test.ts',
  'test/lab/ha-lifecycle.slow.test.ts',
  'test/lab/tour.test.ts',
  'test/lab/install.test.ts',
  'test/lab/bring-up.test.ts',
  'test/page/keyboard-flows.test.ts',
  'test/contracts/step/crash.test.ts',
  'test/contracts/step/lifecycle.test.ts',
  'test/kit/sim/sim.test.ts',
  'packages/coordinator/src/backups/targets/s3/s3-store.test.ts',
] as const

const rankOf = ({ moduleId }: TestSpecification): number => {
  const rank = SLOWEST_TEST_FILES.findIndex((path) => moduleId.endsWith(`/${path}`))
  return rank < 0 ? SLOWEST_TEST_FILES.length : rank
}

/** Starts the longest files first also in a fresh clone, where vitest has no durations to sort by. */
export class LongestFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((a, b) => rankOf(a) - rankOf(b))
  }
}
