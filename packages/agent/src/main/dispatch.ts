import process from 'node:process'
import { errorMessageOf } from '@drover/protocol'

/** The agent's version, injected when the bundle is built. */
export const VERSION = process.env['DROVER_VERSION'] ?? '0.0.0-source'

/** Command handlers by name. Each resolves with the exit code. */
export type CommandHandlers = Readonly<Record<string, (args: readonly string[]) => Promise<number>>>

/**
 * Runs the command named in the process arguments, and handles `--version` and `--help`. Exits with 2 for an
 * unknown command and with 1 if the command throws.
 */
export const dispatchCommand = (commands: CommandHandlers, help: string): void => {
  const all: CommandHandlers = {
    ...commands,
    '--version': async () => print(`${VERSION}\n`),
    '--help': async () => print(help),
  }
  const [typed = '--help', ...args] = process.argv.slice(2)
  const command = [typed, ...args].some((one) => one === '--help' || one === '-h') ? '--help' : typed
  const run = Object.hasOwn(all, command) ? all[command] : undefined
  const code =
    run?.(args) ?? Promise.resolve(fail(`unknown command ${JSON.stringify(command)}; see --help`, 2))
  code.then(
    (exitCode) => {
      process.exitCode = exitCode
    },
    (error: unknown) => {
      process.exitCode = fail(errorMessageOf(error), 1)
    },
  )
}

const print = (text: string): number => {
  process.stdout.write(text)
  return 0
}

const fail = (message: string, code: number): number => {
  process.stderr.write(`drover-agent: ${message}\n`)
  return code
}
