import { Option } from 'commander'
import {
  DAY_MS,
  type JoinCommandResponse,
  JoinTokenBodySchema,
  MAX_JOIN_TOKEN_MINUTES,
} from '@drover/protocol'
import { formatDuration, pluralize } from '@drover/protocol/summary'
import { createKeyPinner } from '../../agent-updates/pin-release-key.ts'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { parseDurationMinutes } from '../../input/arguments.ts'
import { parseLabels } from '../../input/labels.ts'
import type { Io } from '../../io.ts'
import { sanitizeLine } from '../../sanitize-text.ts'
import { printResult } from '../../output.ts'

const collect = (text: string, before: readonly string[]): readonly string[] => [...before, text]

/** Parses an integer from 1 to 1000. Anything else is a usage error. */
const parseCount = (text: string): number => {
  const count = /^[0-9]{1,4}$/.test(text) ? Number(text) : 0
  if (count < 1 || count > 1000)
    throw new CliError(2, `--count ${JSON.stringify(text)} isn't a number from 1 to 1000`)
  return count
}

const lifetimeErrorText = ({ for: lifetime, cidr }: Options): string => {
  if (parseDurationMinutes(lifetime) > MAX_JOIN_TOKEN_MINUTES.limited)
    return 'a join command works for 365d at most'
  const cause = cidr.length === 0 ? '' : ', and networks that cover every address are no limit'
  return `a join command for more than a day needs a limit${cause}. Add --approve manual, or name your hosts' network, as in --cidr 10.0.0.0/24`
}

/** Turns a schema validation issue into a message about the corresponding flag. */
const flagErrorText = (
  issue: { readonly path: readonly PropertyKey[]; readonly message: string } | undefined,
  options: Options,
): string => {
  const [flag = '', at] = issue?.path ?? []
  const messages: Readonly<Record<string, string>> = {
    forMinutes: `--for ${options.for}: ${lifetimeErrorText(options)}`,
    cidr:
      typeof at === 'number'
        ? `--cidr ${JSON.stringify(options.cidr[at])} isn't a network such as 10.0.0.0/24`
        : '--cidr can be repeated 16 times at most',
    labels: `--label ${String(at)}: keys and values can have letters, digits, dots, dashes and underscores, 63 characters at most`,
  }
  return messages[String(flag)] ?? `--${String(flag)}: ${String(issue?.message)}`
}

type HostOptions = {
  role: string
  cidr: readonly string[]
  label: readonly string[]
  approve?: string
  replace?: string
  cluster?: string
}
type Options = HostOptions & { count: string; for: string; quiet?: boolean; output: string }

/** Says how long the command works, and what would end it sooner. */
const validityText = ({ token, uses, expiresAt }: JoinCommandResponse, now: number): string => {
  const { id, createdBy, usableUntil = expiresAt } = token
  const name = sanitizeLine(createdBy)
  return [
    `Works for ${pluralize(uses, 'host')} for the next ${formatDuration(expiresAt - now)}. To see them afterwards: drover get hosts`,
    ...(token.approve === 'manual' ? ['Each host waits until you admit it: drover approve host NAME'] : []),
    ...(usableUntil < expiresAt
      ? [
          `It also needs ${name} to have a valid API token, and the last one expires in ${formatDuration(usableUntil - now)}.`,
        ]
      : []),
    ...(expiresAt - token.createdAt > DAY_MS
      ? [
          `Store it as a secret. drover status warns before it expires. To revoke it: drover delete token ${sanitizeLine(id)}`,
        ]
      : []),
  ].join('\n')
}

/** The join command alone takes over only a host that is in no cluster. */
const replacementText = async (io: Io, name: string | undefined): Promise<string> =>
  name === undefined || (await io.client().call('host.read', { params: { name } })).cluster === null
    ? ''
    : `When the machine has enrolled, give it the name and the place of ${name}: drover replace host ${name}\n`

const HELP = `
The command waits while the coordinator is unreachable.
Example: drover join-command --count 3 --label role=worker
         drover join-command --count 50 --for 180d`

/** `drover join-command`: prints a join command, which enrols the host that it is run on. */
export const joinCommand: CliCommand = (command, io) => {
  command
    .description('print a command to run on a new machine, which enrols it as a host')
    .option('--count <n>', 'how many machines can use it', '1')
    .option(
      '--for <time>',
      'how long it works: 30m, 2h, 1d; up to 365d with --cidr or --approve manual',
      '30m',
    )
    .addOption(
      new Option('--role <role>', 'the k3s role that the hosts may have')
        .choices(['server', 'agent', 'any'])
        .default('any'),
    )
    .option(
      '--cidr <cidr>',
      'network the hosts come from; any others wait for approval; can be repeated',
      collect,
      [],
    )
    .option('--label <key=value>', 'label to put on the hosts; can be repeated', collect, [])
    .option('--cluster <name>', 'only let the hosts join this cluster')
    .addOption(
      new Option(
        '--approve <how>',
        'manual: each host waits for drover approve host NAME (default: manual for several hosts and more than a day)',
      ).choices(['auto', 'manual']),
    )
    .option(
      '--replace <name>',
      'name of a reinstalled host, for the new one to take over; a member then needs drover replace host NAME',
    )
    .option('-q, --quiet', 'print only the command')
    .addHelpText('after', HELP)
    .action(async (options: Options) => {
      const body = JoinTokenBodySchema.safeParse({
        count: parseCount(options.count),
        forMinutes: parseDurationMinutes(options.for),
        role: options.role,
        cidr: [...options.cidr],
        labels: parseLabels(options.label),
        approve: options.approve,
        ...(options.replace === undefined ? {} : { replace: options.replace }),
        ...(options.cluster === undefined ? {} : { cluster: options.cluster }),
      })
      if (!body.success) throw new CliError(2, flagErrorText(body.error.issues[0], options))
      const pinKey = createKeyPinner(io)
      const made = await io.client().call('token.make', { body: body.data })
      const created = { ...made, line: await pinKey(made.line) }
      if (options.output === 'json') return printResult(io, created)
      io.out(`${created.line}\n`)
      if (options.quiet !== true)
        io.err(`\n${validityText(created, io.now())}\n${await replacementText(io, options.replace)}`)
    })
}
