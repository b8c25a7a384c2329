import { type Command, Option } from 'commander'
import type { Io } from '../io.ts'

export const YES_OPTION = ['-y, --yes', "don't ask for confirmation"] as const
export const WAIT_OPTION = ['--wait', 'follow it until it ends (the default on a terminal)'] as const

/** For a command that always waits, so that scripts can pass `--wait` to every long operation. */
export const alwaysWaitsOption = (): Option => new Option('--wait').hideHelp()

/** True if a command follows the work that it has started, instead of returning at once. */
export const shouldFollow = (io: Io, { wait }: { readonly wait?: boolean | undefined }): boolean =>
  wait === true || io.isTerminal

/**
 * Makes a command that has `--yes`, `--confirm` or `--wait` accept both `--yes` and `--wait`. An added flag
 * is hidden from the help because it has no effect: the command doesn't prompt, needs `--confirm`, or always
 * waits.
 */
export const acceptYesAndWait = (command: Command): void => {
  const has = (flag: string): boolean => command.options.some(({ long }) => long === flag)
  if (!['--yes', '--confirm', '--wait'].some(has)) return
  if (!has('--yes')) command.addOption(new Option(YES_OPTION[0]).hideHelp())
  if (!has('--wait')) command.addOption(alwaysWaitsOption())
}
