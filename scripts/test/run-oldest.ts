// The release gate's last part, which keeps the slow files outside the gate from going stale.
import type { LaneResult } from './run-lanes.ts'
import type { TimedFile } from './slow-passes.ts'

const BUDGET_SECONDS = 900

type Job = {
  readonly oldestFirst: readonly TimedFile[]
  readonly runFile: (file: string) => Promise<LaneResult>
  readonly print: (line: string) => void
}

/**
 * Runs the oldest file that can run here, however long it takes, and then those that fit into the remaining
 * time. Returns their result as one. Skipped tests are no failure here, because many of these files need a
 * real k3s or a program that isn't installed.
 */
export const runOldest = async ({ oldestFirst, runFile, print }: Job): Promise<LaneResult> => {
  const results: LaneResult[] = []
  let seconds = 0
  let hasRunOne = false
  for (const { file, seconds: expected } of oldestFirst) {
    if (hasRunOne && seconds + expected > BUDGET_SECONDS) continue
    print(`Starting ${file}`)
    const result = await runFile(file)
    const isSkipped = result.isOk && result.counts[0] === 0
    results.push(isSkipped ? { ...result, summary: `${file}: can't run on this machine` } : result)
    seconds += result.seconds
    hasRunOne ||= !isSkipped
  }
  const summary = results.map((result) => result.summary).join('\n')
  print(summary)
  const passed = results.reduce((sum, { counts: [count = 0] }) => sum + count, 0)
  return { isOk: results.every(({ isOk }) => isOk), seconds, summary, counts: [passed] }
}
