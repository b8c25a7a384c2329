import type { Command } from 'commander'
import type { Io } from './io.ts'

/** A subcommand of the CLI. It registers itself with the program and does all I/O through `io`. */
export type CliCommand = (program: Command, io: Io) => void
