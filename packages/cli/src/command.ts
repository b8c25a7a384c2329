import type { Command } from 'commander'
import type { Io } from './io.ts'

/**
 * Gives a command its description, arguments, options and action, which does all I/O through `io`. Its name
 * and place come from `commands/index.ts`.
 */
export type CliCommand = (command: Command, io: Io) => void

/** An entry of a help page. A group without `load` only holds its subcommands. */
export type CommandEntry = {
  readonly summary: string
  readonly load?: () => Promise<CliCommand>
  readonly subcommands?: Readonly<Record<string, CommandEntry>>
  /** The word that always follows, such as `host` in `drover label host`. */
  readonly noun?: string
}

/** Returns the words that select a command, such as `drover etcd defrag`. */
export const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`

/** Returns a command's subcommands at every depth. */
export const subcommandsOf = ({ commands }: Command): readonly Command[] =>
  commands.flatMap((command) => [command, ...subcommandsOf(command)])
