import type { Client } from './client/client.ts'
import type { Dial } from '@drover/protocol/node'
import type { Profile } from './client/profile.ts'

/** All I/O that commands perform. Tests pass a fake. */
export type Io = {
  /** Prints text for people: on standard output, or with `-o json` on standard error. */
  readonly out: (text: string) => void
  /** Set with `-o json`. Commands use it through `printResult` and `printFormatted`. */
  readonly json?:
    | { readonly write: (text: string) => void; readonly setResult: (value: unknown) => void }
    | undefined
  /** Set with `--verbose`: a run is followed with each change of a step, and each wait. */
  readonly isVerbose?: boolean
  /**
   * Set by a command that goes on after a run, so that the run's end awaits no pods and names no next
   * command.
   */
  readonly hasMoreToDo?: boolean
  readonly err: (text: string) => void
  readonly isTerminal: boolean
  /** The terminal's current width, or 0 without a terminal. */
  readonly columns: number
  /** The terminal's current height, or 0 without a terminal. */
  readonly rows: number
  readonly now: () => number
  readonly profile: () => Profile
  readonly client: () => Client
  /** Prompts on the terminal. Returns null if there is no terminal or the user interrupts the prompt. */
  readonly ask: (question: string) => Promise<string | null>
  readonly readInput: () => Promise<string>
  /** Prompts without showing what is typed, or without a terminal reads standard input. */
  readonly readSecret: (prompt: string) => Promise<Uint8Array>
  /** Opens a new TCP connection from this machine to probe a port. */
  readonly dial: Dial
  readonly sleep: (ms: number) => Promise<void>
}
