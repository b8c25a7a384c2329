import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** Commands to run in parallel, keyed by the name that prefixes their output. */
export type ParallelCommands = Readonly<Record<string, readonly [string, ...string[]]>>

type Print = (line: string) => void
/** How a command ended. `counts` are its passed, failed and skipped tests, or empty if it printed none. */
export type LaneResult = {
  readonly isOk: boolean
  readonly seconds: number
  readonly summary: string
  readonly counts: readonly number[]
}

/** Matches the last line that `TotalsReporter` prints. */
const COUNTS = /^(\d+) passed, (\d+) failed, (\d+) skipped$/
const MAX_LISTED_FAILURES = 10

/** Runs one command, and prints its output with `name` as a prefix. */
export const runLane = async (
  name: string,
  [command, ...args]: ParallelCommands[string],
  print: Print,
): Promise<LaneResult> => {
  const began = performance.now()
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  let counts: readonly number[] = []
  const failures: string[] = []
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on('line', (line) => {
      counts = COUNTS.exec(line)?.slice(1).map(Number) ?? counts
      if (line.startsWith('FAILED ')) failures.push(`  ${line}`)
      print(`[${name}] ${line}`)
    })
  await once(child, 'close').catch((error: unknown) => print(`[${name}] ${String(error)}`))
  const isOk = child.exitCode === 0
  const seconds = Math.round((performance.now() - began) / 1000)
  const outcome = `${name}: ${isOk ? 'ok' : 'FAILED'} (${String(seconds)} s)`
  return { isOk, seconds, counts, summary: [outcome, ...failures.slice(0, MAX_LISTED_FAILURES)].join('\n') }
}

/**
 * Runs the stages in sequence and each stage's commands in parallel, then prints the test totals. A failure
 * doesn't stop the other commands. A promise stands for a command that was started earlier. Returns true if
 * all passed.
 */
export const runCommandStages = async (
  stages: readonly Readonly<Record<string, ParallelCommands[string] | Promise<LaneResult>>>[],
  print: Print,
): Promise<boolean> => {
  const results: LaneResult[] = []
  for (const lanes of stages)
    results.push(
      ...(await Promise.all(
        Object.entries(lanes).map(([name, lane]) =>
          lane instanceof Promise ? lane : runLane(name, lane, print),
        ),
      )),
    )
  const total = (index: number): string =>
    String(results.reduce((sum, { counts }) => sum + (counts[index] ?? 0), 0))
  print('')
  for (const { summary } of results) print(summary)
  print(`${total(0)} passed, ${total(1)} failed, ${total(2)} skipped`)
  return results.every(({ isOk }) => isOk)
}
