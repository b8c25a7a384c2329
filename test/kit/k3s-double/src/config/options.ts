import { FatalError, type Log } from '../log.ts'
import { configArguments } from './files.ts'
import { FLAG_ALIASES, FLAG_BY_ENV_VAR, type FlagTable } from './flags.ts'

/** The options of one command after files, environment and command line are merged. */
export type K3sOptions = {
  readonly one: (name: string) => string | undefined
  readonly all: (name: string) => readonly string[]
  readonly on: (name: string) => boolean
  /** The merged command line with secrets masked, as it appears in the `k3s.io/node-args` annotation. */
  readonly shown: readonly string[]
}

type Pair = { readonly name: string; readonly value: string }

const nameOf = (argument: string): string => {
  const bare = argument.replace(/^-+/, '').split('=')[0] ?? ''
  return FLAG_ALIASES[bare] ?? bare
}

/** Returns the config file arguments that the command supports, and warns about the rest. */
function knownArguments(found: readonly string[], flags: FlagTable, log: Log): Pair[] {
  return found.flatMap((argument) => {
    const name = nameOf(argument)
    if (flags.has(name)) return [{ name, value: argument.slice(argument.indexOf('=') + 1) }]
    log('warning', `Unknown flag ${argument.split('=')[0]} found in config.yaml, skipping\n`)
    return []
  })
}

function commandPairs(args: readonly string[], flags: FlagTable): Pair[] {
  const pairs: Pair[] = []
  for (let index = 0; index < args.length; index += 1) {
    const argument = args[index] ?? ''
    const name = nameOf(argument)
    const kind = flags.get(name)
    if (!argument.startsWith('-') || kind === undefined)
      throw new FatalError(`Error: flag provided but not defined: -${name}`)
    if (argument.includes('=')) pairs.push({ name, value: argument.slice(argument.indexOf('=') + 1) })
    else if (kind === 'bool') pairs.push({ name, value: 'true' })
    else {
      index += 1
      const value = args[index]
      if (value === undefined) throw new FatalError(`Error: flag needs an argument: --${name}`)
      pairs.push({ name, value })
    }
  }
  return pairs
}

const secret = (name: string): boolean =>
  /^(?:(?:agent-)?token|etcd-s3-(?:access|secret)-key|datastore-endpoint|vpn-auth)$/.test(name)

/** The inputs for a command's options: its flag table, arguments, environment and config file. */
export type OptionSources = {
  readonly command: string
  readonly flags: FlagTable
  readonly given: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  readonly configFile: string
}

/**
 * Merges the config files and then the command line. The last value of a scalar wins, and command-line lists
 * append to those from files.
 *
 * @throws FatalError for invalid YAML or an unknown command-line flag
 */
export function readOptions(from: OptionSources, log: Log): K3sOptions {
  const command = commandPairs(from.given, from.flags)
  const configFile =
    from.env['K3S_CONFIG_FILE'] ?? command.find((pair) => pair.name === 'config')?.value ?? from.configFile
  const file = knownArguments(configArguments(configFile), from.flags, log)
  const fromEnvironment = Object.entries(FLAG_BY_ENV_VAR).flatMap(([variable, name]): Pair[] => {
    const value = from.env[variable]
    const taken = [...file, ...command].some((pair) => pair.name === name)
    return value === undefined || value === '' || taken || !from.flags.has(name) ? [] : [{ name, value }]
  })
  const merged = [...file, ...command, ...fromEnvironment]
  const all = (name: string): string[] =>
    merged.filter((pair) => pair.name === name).map((pair) => pair.value)
  return {
    one: (name) => all(name).at(-1),
    all: (name) =>
      all(name).flatMap((value) =>
        name === 'node-label' || name === 'node-ip' ? value.split(',') : [value],
      ),
    on: (name) => all(name).at(-1) === 'true',
    shown: [
      from.command,
      ...merged.flatMap((pair) => [`--${pair.name}`, secret(pair.name) ? '********' : pair.value]),
    ],
  }
}
