import type { PlannerHarness } from '../planner-harness/harness.ts'

/** One command in a scenario file: the words of its first line, and the following lines up to the separator. */
export type ScenarioCommandInput = { readonly words: readonly string[]; readonly body: string }

/** A command that scenario files can use. `run` changes the harness state and returns the output to compare. */
export type ScenarioCommand = {
  readonly name: string
  /** An example line from a scenario file. */
  readonly example: string
  readonly run: (harness: PlannerHarness, call: ScenarioCommandInput) => string
}

/** Returns and clears the harness log since the last command. */
export const drainHarnessLog = (harness: PlannerHarness): string => {
  const lines = harness.log.splice(0)
  return lines.map((line) => `${line}\n`).join('')
}
