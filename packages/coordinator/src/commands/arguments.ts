import { parseArgs, type ParseArgsConfig } from 'node:util'
import { API_ROLES, DroverError } from '@drover/protocol'

type Options = NonNullable<ParseArgsConfig['options']>
type Parsed<O extends Options> = ReturnType<
  typeof parseArgs<{ readonly options: O; readonly allowPositionals: boolean; readonly tokens: true }>
>

/** Ends a command with a message for the user. */
export const refuseCommand = (text: string): never => {
  throw new DroverError('request.invalid', text)
}

/**
 * Parses the options and up to `maxPositionals` positional arguments. Throws for an extra argument, an
 * unknown option, an option without its value, or an option given twice with different values.
 */
const parseCommandArguments = <const O extends Options>(
  args: readonly string[],
  options: O,
  maxPositionals = 0,
): Parsed<O> => {
  const parsed = parseArgs({ args: [...args], options, allowPositionals: maxPositionals > 0, tokens: true })
  const seen = new Map<string, string | undefined>()
  for (const token of parsed.tokens) {
    if (token.kind !== 'option' || options[token.name]?.multiple === true) continue
    if (seen.has(token.name) && seen.get(token.name) !== token.value)
      refuseCommand(`${token.rawName} was given twice, with different values`)
    seen.set(token.name, token.value)
  }
  const extra = parsed.positionals[maxPositionals]
  if (extra !== undefined) refuseCommand(`unexpected argument ${JSON.stringify(extra)}`)
  return parsed
}

type Args = readonly string[]

export const ADVERTISE_HINT =
  'add at least one address at which hosts can reach this machine: --advertise https://ADDRESS:8443'

const OWNER_OPTION = { type: 'string', default: 'admin' } as const

/** Each subcommand's argument parser. They have no side effects, and throw for an invalid command line. */
export const ARGUMENT_PARSERS = {
  serve: (args: Args): void => void parseCommandArguments(args, {}),
  promote: (args: Args): void => void parseCommandArguments(args, {}),
  init: (args: Args) => {
    const { values } = parseCommandArguments(args, {
      advertise: { type: 'string', multiple: true },
      listen: { type: 'string' },
      owner: OWNER_OPTION,
      'recovery-key-file': { type: 'string' },
      'no-recovery-key': { type: 'boolean', default: false },
    })
    const { advertise, listen, owner, 'recovery-key-file': file, 'no-recovery-key': isSkipped } = values
    if (isSkipped && file !== undefined) refuseCommand('--recovery-key-file contradicts --no-recovery-key')
    const recoveryKey = isSkipped ? null : { file }
    return { advertise: advertise ?? refuseCommand(ADVERTISE_HINT), listen, owner, recoveryKey }
  },
  recover: (args: Args) => {
    const { owner, role } = parseCommandArguments(args, {
      owner: OWNER_OPTION,
      role: { type: 'string', default: 'admin' },
    }).values
    return {
      owner,
      role:
        API_ROLES.find((one) => one === role) ??
        refuseCommand(`--role must be one of ${API_ROLES.join(', ')}`),
    }
  },
  backup: (args: Args): string =>
    parseCommandArguments(args, {}, 1).positionals[0] ||
    refuseCommand('which file? drover-coordinator backup FILE'),
  restore: (args: Args) => {
    const { values, positionals } = parseCommandArguments(
      args,
      { yes: { type: 'boolean', default: false } },
      1,
    )
    return {
      yes: values.yes,
      file: positionals[0] ?? refuseCommand('which file? drover-coordinator restore FILE'),
    }
  },
  rotate: (args: Args) => {
    const { values, positionals } = parseCommandArguments(
      args,
      { without: { type: 'string', multiple: true, default: [] }, now: { type: 'boolean', default: false } },
      1,
    )
    const key = (['tls', 'signing'] as const).find((one) => one === positionals[0])
    return {
      without: values.without,
      now: values.now,
      key: key ?? refuseCommand('which key? drover-coordinator rotate tls, or rotate signing'),
    }
  },
} as const
