import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

/**
 * The name that the user must retype, the warning printed before the prompt, and the value of `--confirm`, if
 * any.
 */
export type NameConfirmation = {
  readonly name: string
  readonly warning: string
  readonly given: string | undefined
}

/**
 * Makes the user confirm a destructive action by typing a name. Without a terminal, `--confirm` is required.
 * Throws if the name doesn't match.
 */
export const confirmByTypingName = async (
  io: Io,
  { name, warning, given }: NameConfirmation,
): Promise<string> => {
  const answer =
    given ?? (io.isTerminal ? await io.ask(`${warning} To continue, type the name ${name}: `) : null)
  if (answer === null)
    throw new CliError(3, 'this needs your confirmation by name', { remedy: `Add --confirm ${name}` })
  if (answer.trim() !== name) throw new CliError(3, `the answer isn't ${name}, so nothing was changed`)
  return name
}

/** Returns true if the answer to a `[y/N]` question agrees. */
export const isYes = (answer: string | null): boolean =>
  ['y', 'yes'].includes((answer ?? '').trim().toLowerCase())
