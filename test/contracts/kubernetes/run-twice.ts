import type { FinalRecord } from '@drover/agent'
import { expect } from 'vitest'
import type { TestCluster } from '../../kit/kubernetes/cluster.ts'

/** Expects that a step succeeds, and that a second run succeeds without changing the objects at `paths`. */
export const runTwice = async (
  cluster: TestCluster,
  paths: readonly string[],
  run: () => Promise<FinalRecord>,
): Promise<FinalRecord> => {
  const read = () => Promise.all(paths.map((path) => cluster.get(path)))
  const succeed = async (): Promise<FinalRecord> => {
    const end = await run()
    return end.type === 'DONE' ? end : expect.fail(JSON.stringify(end))
  }
  const first = await succeed()
  const before = await read()
  await succeed()
  expect(await read()).toEqual(before)
  return first
}
