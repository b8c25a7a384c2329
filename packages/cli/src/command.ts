import type { Command } from 'commander'
import type { Io } from './io.ts'

/**
 * Gives a command its description, arguments, options and action, which does all I/O through `io`. Its name
 * and place come from `commands/index.ts`, so one definition serves a grouped command and its short form.
 */
export type CliCommand = (command: Command, io: Io) => void

/** An entry of a help page. A group without `load` only holds its subcommands. */
export type CommandEntry = {
  readonly summary: string
  readonly load?: () => Promise<CliCommand>
  readonly subcommands?: Readonly<Record<string, CommandEntry>>
  /** The words of a hidden top-level command with the same definition, such as `drain` or `label host`. */
  readonly short?: string
}

/**
 * True for a top-level command, such as a short form. The short form `drover label host` takes `host` as an
 * argument, whereas in `drover host label` the noun is the group.
 */
export const isTopLevel = ({ parent }: Command): boolean => parent?.parent === null

/** Returns the words that select a command, such as `drover host drain`. */
export const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`

/** Returns a command's subcommands at every depth. */
export const subcommandsOf = ({ commands }: Command): readonly Command[] =>
  commands.flatMap((command) => [command, ...subcommandsOf(command)])
