import { parseArgs, type ParseArgsConfig } from 'node:util'
import { API_ROLES, completeHttpsUrl, DroverError } from '@drover/protocol'
import { SettingsSchema } from '../../system/data-dir.ts'
import { fileErrorText } from '../../system/file-error-text.ts'

type Options = NonNullable<ParseArgsConfig['options']>
type ParsedArguments<O extends Options> = ReturnType<
  typeof parseArgs<{ readonly options: O; readonly allowPositionals: boolean; readonly tokens: true }>
>

/** Ends a command with a message for the user. */
export const refuseCommand = (text: string): never => {
  throw new DroverError('request.invalid', text)
}

/** Ends a command because a file that the user named can't be read. */
export const refuseUnreadable = (file: string, error: unknown): never =>
  refuseCommand(
    (error as NodeJS.ErrnoException).code === 'ENOENT'
      ? `there is no file ${file}`
      : `${file} can't be read (${fileErrorText(error)})`,
  )

/**
 * Parses the options and up to `maxPositionals` positional arguments. Throws for an extra argument, an
 * unknown option, an option without its value, or an option given twice with different values.
 */
const parseCommandArguments = <const O extends Options>(
  args: readonly string[],
  options: O,
  maxPositionals = 0,
): ParsedArguments<O> => {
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

const STRING = { type: 'string' } as const
const STRINGS = { type: 'string', multiple: true } as const
const FLAG = { type: 'boolean' } as const

const RESTORE_OPTIONS = {
  'recovery-key-file': STRING,
  /** The earlier name of `--recovery-key-file`. */
  key: STRING,
  'coordinator-key': STRING,
  from: STRING,
  endpoint: STRING,
  region: STRING,
  addressing: STRING,
  'credentials-file': STRING,
  'ca-file': STRING,
  backup: STRING,
  advertise: STRINGS,
  list: FLAG,
  'take-over': FLAG,
  rehearsal: FLAG,
  download: FLAG,
  yes: { type: 'boolean', short: 'y' },
} as const

/** Splits `ADDRESS:PORT` or `[ADDRESS]:PORT`. The port is 0 if the text has neither form. */
export const parseListenAddress = (text: string): { readonly host: string; readonly port: number } => {
  const [, ipv6, other = '', port = ''] = /^(?:\[(.*)\]|(.*)):(\d+)$/.exec(text) ?? []
  return { host: ipv6 ?? other, port: Number(port) }
}

const advertisedUrl = (text: string): string => {
  const url = completeHttpsUrl(text)
  const isValid = SettingsSchema.shape.advertise.safeParse([url]).success && URL.canParse(url)
  return isValid ? url : refuseCommand("--advertise isn't an address such as https://10.0.0.1:8443")
}

type RestoreValues = ParsedArguments<typeof RESTORE_OPTIONS>['values']

const recoveryKeyFileOf = ({ key, 'recovery-key-file': file = key }: RestoreValues): string | undefined =>
  key === undefined || key === file
    ? file
    : refuseCommand('--key is another name for --recovery-key-file: give only one of them')

const recoveryArgumentsOf = (values: RestoreValues) => {
  const { from, backup, endpoint, region, advertise = [] } = values
  const addressing = (['path', 'virtual'] as const).find((one) => one === values.addressing)
  if (addressing !== values.addressing) refuseCommand('--addressing must be path or virtual')
  const credentialsFile = values['credentials-file']
  const caFile = values['ca-file']
  const target = { endpoint, region, addressing, credentialsFile, caFile }
  if (from?.startsWith('s3://') !== true && Object.values(target).some((value) => value !== undefined))
    refuseCommand('the options for S3 need --from s3://BUCKET/PREFIX')
  return {
    key: recoveryKeyFileOf(values),
    coordinatorKey: values['coordinator-key'],
    from,
    target,
    backup,
    advertise: advertise.map(advertisedUrl),
    list: values.list === true,
    takeOver: values['take-over'] === true,
    isRehearsal: values.rehearsal === true,
    download: values.download === true,
    yes: values.yes === true,
  }
}

export type RecoveryArguments = ReturnType<typeof recoveryArgumentsOf>

/** Each subcommand's argument parser. They have no side effects, and throw for an invalid command line. */
export const ARGUMENT_PARSERS = {
  serve: (args: Args): void => void parseCommandArguments(args, {}),
  health: (args: Args): void => void parseCommandArguments(args, {}),
  promote: (args: Args): void => void parseCommandArguments(args, {}),
  init: (args: Args) => {
    const { values } = parseCommandArguments(args, {
      advertise: STRINGS,
      listen: STRING,
      owner: OWNER_OPTION,
      'database-url-file': STRING,
      'recovery-key-file': STRING,
      'no-recovery-key': { type: 'boolean', default: false },
    })
    const { advertise, listen, owner, 'recovery-key-file': file, 'no-recovery-key': isSkipped } = values
    if (isSkipped && file !== undefined) refuseCommand('--recovery-key-file contradicts --no-recovery-key')
    const recoveryKey = isSkipped ? null : { file }
    return {
      advertise: advertise ?? refuseCommand(ADVERTISE_HINT),
      listen,
      owner,
      recoveryKey,
      urlFile: values['database-url-file'],
    }
  },
  migrate: (args: Args): string | undefined =>
    parseCommandArguments(args, { 'database-url-file': STRING }).values['database-url-file'],
  standby: (args: Args) => {
    const { values } = parseCommandArguments(args, {
      advertise: STRINGS,
      listen: STRING,
      'database-url-file': STRING,
      'kek-file': STRING,
    })
    const { advertise, listen, 'database-url-file': urlFile, 'kek-file': kekFile } = values
    if (urlFile === '-' && kekFile === '-')
      refuseCommand('only one of --kek-file and --database-url-file can be standard input')
    return { advertise: advertise ?? refuseCommand(ADVERTISE_HINT), listen, urlFile, kekFile }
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
  export: (args: Args): string =>
    parseCommandArguments(args, {}, 1).positionals[0] ||
    refuseCommand('which folder? drover-coordinator export FOLDER'),
  restore: (args: Args): RecoveryArguments | { readonly file: string; readonly yes: boolean } => {
    const { values, positionals } = parseCommandArguments(args, RESTORE_OPTIONS, 1)
    const [file] = positionals
    if (file === undefined) return recoveryArgumentsOf(values)
    if (Object.keys(values).some((name) => name !== 'yes') || /^s3:|\.(?:age|manifest)$/.test(file))
      refuseCommand(
        'FILE is for a backup of the database alone. For encrypted backups, name their folder or bucket: drover-coordinator restore --recovery-key-file FILE --from FOLDER',
      )
    return { file, yes: values.yes === true }
  },
  'web-tls': (args: Args) => {
    const options = { url: STRING, cert: STRING, key: STRING, listen: STRING, off: FLAG }
    const { values } = parseCommandArguments(args, options)
    if (values.off === true && Object.keys(values).length > 1) refuseCommand('--off takes no other option')
    return values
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
