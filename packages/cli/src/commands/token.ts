import { Argument, Option } from 'commander'
import { type AccessBody, AccessBodySchema, API_ROLES, type ApiRole, type Login } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { accessText, readOwn, whoText } from '../own-access.ts'
import { jsonText } from '../render/machine.ts'
import { nameArgument } from './describe.ts'
import { minutesOf } from './install-line.ts'

type Wanted = {
  readonly role?: ApiRole
  readonly name?: string
  readonly for?: string
  readonly cluster?: string
}
type Options = Wanted & { readonly output: 'text' | 'json' }

/** `drover token create --role ROLE` and `drover token show` */
export const token: CliCommand = (program, io) => {
  program
    .command('token')
    .description('create an API token for a person or a program, or show what your own allows')
    .addArgument(new Argument('<what>', 'create or show').choices(['create', 'show']))
    .addOption(new Option('--role <role>', 'what it allows').choices(API_ROLES))
    .option('--name <name>', 'whose it is, for lists and events (default: yours)')
    .option('--for <time>', 'how long it works: 12h, 30d, up to 365d (default: 30d, or as long as your own)')
    .option('--cluster <name>', 'only for this cluster and its hosts', nameArgument)
    .addOption(new Option('-o, --output <form>', 'output format').choices(['text', 'json']).default('text'))
    .addHelpText(
      'after',
      '\nExample: drover token create --role viewer --name anna --for 30d\nList tokens with drover get tokens, and end one with drover remove token ID.',
    )
    .action((what: 'create' | 'show', { output, ...wanted }: Options) =>
      what === 'create' ? create(io, wanted, output) : show(io, wanted, output),
    )
}

const show = async (io: Io, wanted: Wanted, output: Options['output']): Promise<void> => {
  const [flag] = Object.keys(wanted)
  if (flag !== undefined) throw new CliError(2, `--${flag} only works with drover token create`)
  const own = await readOwn(io.client())
  if (own === null) throw new CliError(1, 'the coordinator is too old to say whose token it is: upgrade it')
  io.out(output === 'json' ? jsonText(own) : `${whoText(own, io.now())}.\n`)
}

const create = async (io: Io, wanted: Wanted, output: Options['output']): Promise<void> => {
  const login = await io.client().call('access.make', { body: bodyOf(wanted) })
  if (output === 'json') return io.out(jsonText(login))
  const { id, name } = login.access
  io.out(`${loginLine(login)}\n`)
  io.err(
    `\nRun this line wherever ${name} uses drover: it logs in with ${accessText(login.access, io.now())}.\nThe token in it isn't shown again. To end it: drover remove token ${id}\n`,
  )
}

const bodyOf = ({ role, name, cluster, ...wanted }: Wanted): AccessBody => {
  if (role === undefined) throw new CliError(2, `which role? Add --role ${API_ROLES.join(', ')}`)
  const body = AccessBodySchema.safeParse({
    role,
    ...(name === undefined ? {} : { name }),
    ...(cluster === undefined ? {} : { cluster }),
    ...(wanted.for === undefined ? {} : { forMinutes: minutesOf(wanted.for) }),
  })
  if (body.success) return body.data
  const [issue] = body.error.issues
  throw new CliError(
    2,
    issue?.path[0] === 'forMinutes'
      ? `--for ${String(wanted.for)}: a token works for 365 days at most`
      : `--${String(issue?.path[0])} ${String(issue?.message)}`,
  )
}

/** `echo` is a shell builtin, so the token doesn't appear in any process's arguments. */
const loginLine = ({ access: _access, ...login }: Login): string =>
  `echo '${JSON.stringify(login).replaceAll("'", String.raw`\u0027`)}' | drover login`
