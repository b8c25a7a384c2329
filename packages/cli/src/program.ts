import { Command, CommanderError, Option } from 'commander'
import type { FieldError } from '@drover/protocol'
import { asCliError, CliError, ExitStatus } from './cli-error.ts'
import { CONTEXT_VARIABLE, parseContextName } from './client/profile.ts'
import { hintForUnknownCommand, isRestoreGuess, RESTORE_TABLE, toShownSpelling } from './command-hints.ts'
import type { Io } from './io.ts'
import { createOutput } from './output.ts'
import { withKnownNames } from './queries/unknown-name.ts'
import { sanitizeLine, sanitizeText } from './sanitize-text.ts'
import { subcommandsOf } from './command.ts'
import { ownVersion } from './version.ts'
import { addCommands } from './command-tree.ts'
import { outputOption } from './input/arguments.ts'
import { acceptYesAndWait } from './input/shared-options.ts'

const DEFAULT_HELP_COLUMNS = 100

/**
 * Builds the CLI as a commander program, which throws instead of exiting the process. With `argv`, it is
 * complete only as far as those arguments need.
 */
export const buildProgram = async (io: Io, argv?: readonly string[]): Promise<Command> => {
  const width = (): number => (io.columns > 0 ? io.columns : DEFAULT_HELP_COLUMNS)
  const program = new Command('drover')
    .version(ownVersion())
    .enablePositionalOptions()
    .showHelpAfterError('(see --help)')
    .exitOverride()
    .configureOutput({
      writeOut: io.out,
      writeErr: io.err,
      getOutHelpWidth: width,
      getErrHelpWidth: width,
      getOutHasColors: () => false,
      getErrHasColors: () => false,
    })

  await addCommands(program, io, argv)
  addOutputOption(program)
  subcommandsOf(program).forEach(acceptYesAndWait)
  addContextOption(program)
  for (const command of [program, ...subcommandsOf(program)])
    for (const option of command.options) {
      rejectAmbiguousOption(command, option)
      rejectEmptyOption(command, option)
      if (Array.isArray(option.defaultValue))
        option.default(option.defaultValue, option.defaultValue.join(', ') || 'none')
    }
  return program
}

/** Gives each command `-o text|json`, unless it has an `--output` of its own. */
const addOutputOption = (program: Command): void => {
  for (const command of subcommandsOf(program))
    if (command.commands.length === 0 && !command.options.some(({ long }) => long === '--output'))
      command.addOption(outputOption())
}

const contextOption = (): Option =>
  new Option(
    '--context <name>',
    `use this coordinator instead of the current one (or set ${CONTEXT_VARIABLE})`,
  ).argParser(parseContextName)

/** Accepts `--context` before and after any command. Only the main help lists it. */
const addContextOption = (program: Command): void => {
  program.addOption(contextOption())
  for (const command of subcommandsOf(program)) command.addOption(contextOption().hideHelp())
}

/** Returns the value of `--context`, and removes it from the options that the command's action gets. */
const takeContext = (command: Command | null): string | undefined => {
  if (command === null) return undefined
  const options = command.opts<{ context?: string }>()
  const own = options.context
  const outer = takeContext(command.parent)
  delete options.context
  if (own !== undefined && outer !== undefined && own !== outer)
    throw new CliError(2, '--context was given twice, with different values')
  return own ?? outer
}

/** Rejects an option that has an empty value or is given twice with different values. */
const rejectAmbiguousOption = (command: Command, option: Option): void => {
  if (!option.required || option.variadic || Array.isArray(option.defaultValue)) return
  const seen: string[] = []
  command.on(`option:${option.name()}`, (value: string) => {
    seen.push(value)
    if (seen.some((other) => other !== value))
      command.error(`error: option '${option.flags}' was given twice, with different values`)
  })
}

const rejectEmptyOption = (command: Command, option: Option): void => {
  if (!option.required) return
  command.on(`option:${option.name()}`, (value: string) => {
    if (value === '') command.error(`error: option '${option.flags}' has no value`)
  })
}

/** Runs the CLI and returns the exit code. `argv` excludes node and the script. All output goes through `io`. */
export const runCli = async (typed: readonly string[], io: Io): Promise<number> => {
  const argv = toShownSpelling(typed)
  const output = createOutput(io)
  try {
    rejectTokenArgument(argv)
    if (isRestoreGuess(argv))
      throw new CliError(2, 'there are several kinds of restore', { remedy: RESTORE_TABLE })
    const program = await buildProgram(output.io, argv)
    await program
      .hook('preAction', (_program, command) => {
        const context = takeContext(command)
        if (context !== undefined) {
          process.env[CONTEXT_VARIABLE] = context
          output.useContext(context)
        }
        if (command.opts()['output'] === 'json') output.useJson()
        if (command.opts()['verbose'] === true) output.useVerbose()
      })
      .parseAsync([...argv], { from: 'user' })
      .finally(output.finish)
    return 0
  } catch (error) {
    if (error instanceof CommanderError) {
      if (error.code === 'commander.unknownCommand') io.err(hintForUnknownCommand(argv))
      return error.exitCode === 0 ? 0 : 2
    }
    if (error instanceof ExitStatus) return error.code
    const failure = await withKnownNames(io, asCliError(error))
    output.io.err(renderError(failure))
    return failure.exitCode
  }
}

/**
 * Rejects a token on the command line without echoing it, because every process on the machine can read the
 * arguments.
 */
const rejectTokenArgument = (argv: readonly string[]): void => {
  if (!argv.some((arg) => /^--token\b|drv[jpsb]1_[a-z2-7]{10}_/.test(arg))) return
  throw new CliError(
    2,
    "don't put a token on the command line: every process on this machine can read it there",
    {
      remedy: 'Use a pipe instead: ssh root@coordinator drover-coordinator recover | drover login',
    },
  )
}

/** Renders a command's error: one line per validation fault, then the message, then the remedy. */
const renderError = (error: CliError): string =>
  [
    ...error.faults.map(faultText),
    sanitizeText(`drover: ${error.message}\n`),
    error.remedy === '' ? '' : sanitizeText(`${error.remedy}\n`),
  ].join('')

const faultText = (fault: FieldError): string => {
  const position = fault.line === null ? '' : `line ${String(fault.line)}:${String(fault.column ?? 1)} `
  const value = fault.value === null ? '' : ` (${fault.value})`
  const nearest = fault.nearest === null ? '' : `; did you mean ${fault.nearest}?`
  return `  ${sanitizeLine(`${position}${fault.path}: ${fault.reason}${value}${nearest}`)}\n`
}
