import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** The slowest test files, slowest first. Starting one of them last would leave the other cores idle. */
export const SLOWEST_TEST_FILES = [
  'test/kit/sim/every-crash-point/coordinator.slow.test.ts',
  'test/kit/sim/every-crash-point/power.slow.test.ts',
  'test/kit/sim/every-crash-point/agent.slow.test.ts',
  'test/kit/sim/seeds.slow.test.ts',
  'test/lab/ha-partitions.slow.test.ts',
  'test/lab/ha-lifecycle.slow.test.ts',
  'test/lab/tour.integration.test.ts',
  'test/kit/model/model.integration.test.ts',
  'test/kit/sim/sim.integration.test.ts',
  'test/contracts/step/lifecycle.integration.test.ts',
  'test/page/short-runs.integration.test.ts',
  'test/contracts/step/crash.integration.test.ts',
  'test/contracts/store/postgres.integration.test.ts',
  'packages/coordinator/src/clusters/reconciler/crash.integration.test.ts',
  'test/contracts/volumes/retention.integration.test.ts',
  'test/contracts/relay.integration.test.ts',
  'test/contracts/templates/targets.integration.test.ts',
  'test/contracts/volumes/backups.integration.test.ts',
  'test/contracts/templates/templates.integration.test.ts',
  'packages/coordinator/src/backups/targets/s3/s3-store.integration.test.ts',
  'packages/agent/src/host/real/download.test.ts',
  'test/contracts/step/effect.test.ts',
  'test/scenarios/run.test.ts',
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
