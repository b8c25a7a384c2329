import { Argument, Option } from 'commander'
import { API_ROLES, type ApiRole, type ApiTokenBody, ApiTokenBodySchema } from '@drover/protocol'
import { loginLine } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { LISTS } from '../lists/index.ts'
import { printNounList } from '../lists/print-list.ts'
import { formatTokenPermissions, formatWhoAmI } from '../queries/current-token.ts'
import { nameArgument, parseDurationMinutes } from '../input/arguments.ts'
import { printResult } from '../output.ts'

type TokenOptions = {
  readonly role?: ApiRole
  readonly name?: string
  readonly for?: string
  readonly cluster?: string
  readonly ssh?: true
}
type Options = TokenOptions & { readonly output: 'text' | 'json' }

/** `drover token create|list|show` */
export const token: CliCommand = (command, io) => {
  command
    .description(
      "create an API token for a person or a program, list the tokens, or show your own token's permissions",
    )
    .addArgument(new Argument('<what>', 'create, list or show').choices(['create', 'list', 'show']))
    .addOption(new Option('--role <role>', 'its permissions').choices(API_ROLES))
    .option('--name <name>', 'its owner, shown in lists and events (default: yours)')
    .option('--for <time>', 'how long it works: 12h, 30d, up to 365d (default: 30d, or as long as your own)')
    .option('--cluster <name>', 'only for this cluster and its hosts', nameArgument)
    .option('--ssh', 'it may also reach hosts with ssh through the relay, which no role allows')
    .addHelpText(
      'after',
      '\nExample: drover token create --role viewer --name anna --for 30d\nRevoke a token with drover delete token ID.',
    )
    .action((what: 'create' | 'list' | 'show', { output, ...requested }: Options) => {
      if (what === 'create') return createToken(io, requested, output)
      const [flag] = Object.keys(requested)
      if (flag !== undefined) throw new CliError(2, `--${flag} only works with drover token create`)
      return what === 'show' ? printOwnToken(io) : printNounList(io, LISTS.tokens)
    })
}

const printOwnToken = async (io: Io): Promise<void> => {
  const access = await io.client().call('access.own')
  printResult(io, access, `${formatWhoAmI(access, io.now())}.\n`)
}

const createToken = async (io: Io, requested: TokenOptions, output: Options['output']): Promise<void> => {
  const login = await io.client().call('access.make', { body: bodyOf(requested) })
  if (output === 'json') return printResult(io, login)
  const { id, name } = login.access
  io.out(`${loginLine(login)}\n`)
  io.err(
    `\nRun this line on the machine of ${name}: it logs in with ${formatTokenPermissions(login.access, io.now())}.\nThe token in it isn't shown again. To revoke it: drover delete token ${id}\n`,
  )
}

const bodyOf = ({ role, name, cluster, ssh, ...requested }: TokenOptions): ApiTokenBody => {
  if (role === undefined) throw new CliError(2, `which role? Add --role ${API_ROLES.join(', ')}`)
  const body = ApiTokenBodySchema.safeParse({
    role,
    ...(name === undefined ? {} : { name }),
    ...(cluster === undefined ? {} : { cluster }),
    ssh,
    ...(requested.for === undefined ? {} : { forMinutes: parseDurationMinutes(requested.for) }),
  })
  if (body.success) return body.data
  const [issue] = body.error.issues
  throw new CliError(
    2,
    issue?.path[0] === 'forMinutes'
      ? `--for ${String(requested.for)}: a token works for 365 days at most`
      : `--${String(issue?.path[0])} ${String(issue?.message)}`,
  )
}
