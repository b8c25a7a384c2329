import { type GateRun, hasPassed, recordPass } from '../release/gate-record.ts'
import { git, hasUncommittedChanges } from '../release/git.ts'
import type { LaneResult } from './run-lanes.ts'
import type { TestStage } from './slow-parts.ts'

type Gate = {
  readonly stages: readonly TestStage[]
  readonly runFile: (file: string) => Promise<LaneResult>
  readonly print: (line: string) => void
}

const isUnchanged = ({ root, commit }: GateRun): boolean =>
  !hasUncommittedChanges(root) && git(root, ['rev-parse', 'HEAD']).stdout.trim() === commit

const findFailure = ({ isOk, counts: [passed = 0, , skipped = 0] }: LaneResult): string | null => {
  if (!isOk) return 'FAILED'
  if (skipped > 0) return 'FAILED, because it skipped tests. Its output names what this machine lacks'
  return passed === 0 ? 'FAILED, because it ran no test' : null
}

/**
 * Runs the files that haven't yet passed for this commit and k3s, and records each pass at once. A failure
 * doesn't stop the other files, but a change to the sources does. Returns true if all have passed.
 */
export const runGate = async (run: GateRun, { stages, runFile, print }: Gate): Promise<boolean> => {
  const all = stages.flatMap(({ files }) => files)
  const results = new Map(all.filter((file) => hasPassed(run, file)).map((file) => [file, 'passed earlier']))
  if (results.size > 0) print(`${String(results.size)} of ${String(all.length)} files passed earlier.`)

  const work = async (queue: string[]): Promise<void> => {
    for (let file = queue.shift(); file !== undefined && isUnchanged(run); file = queue.shift()) {
      print(`Starting ${file}`)
      const result = await runFile(file)
      const failure = isUnchanged(run) ? findFailure(result) : 'FAILED, because the sources changed meanwhile'
      if (failure === null) recordPass(run, file)
      const outcome = `${failure ?? 'ok'} (${String(result.seconds)} s)`
      results.set(file, outcome)
      print(`[${String(results.size)}/${String(all.length)}] ${file}: ${outcome}`)
    }
  }
  for (const { parallel, files } of stages) {
    const queue = files.filter((file) => !results.has(file))
    await Promise.all(Array.from({ length: parallel }, () => work(queue)))
  }

  print('')
  for (const file of all) print(`${file}: ${results.get(file) ?? 'not run'}`)
  return all.every((file) => hasPassed(run, file))
}
