import type { LoopWorld } from '../loop-world/world.ts'

/**
 * One command in a scenario file: the words of its first line, and the following lines up to the separator.
 */
export type Call = { readonly words: readonly string[]; readonly body: string }

/**
 * A command that scenario files can use. `run` changes the harness state and returns the output to compare.
 */
export type Command = {
  readonly name: string
  /** An example line from a scenario file. */
  readonly example: string
  readonly run: (world: LoopWorld, call: Call) => string
}

/** Returns and clears the harness log since the last command. */
export const takeLog = (world: LoopWorld): string => {
  const lines = world.log.splice(0)
  return lines.map((line) => `${line}\n`).join('')
}
