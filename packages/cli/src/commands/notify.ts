import { Argument, Option } from 'commander'
import {
  NOTIFICATION_FORMATS,
  type NotificationChannelBody,
  NotificationChannelBodySchema,
} from '@drover/protocol'
import { sanitizeLine } from '../sanitize-text.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { nameArgument } from './describe.ts'

type Options = Partial<Omit<NotificationChannelBody, 'name'>>

const addChannel = async (io: Io, name: string, options: Options): Promise<void> => {
  if (options.to === undefined) throw new CliError(2, `where to? drover notify add ${name} --to URL`)
  const to = options.to === '-' ? (await io.readInput()).trim() : options.to
  const { data: body, error } = NotificationChannelBodySchema.safeParse({ ...options, name, to })
  if (body === undefined) {
    const [issue] = error.issues
    throw new CliError(
      2,
      `--${String(issue?.path[0]).replace('timeZone', 'time-zone')} ${String(issue?.message)}`,
    )
  }
  const { receiver, secret } = await io.client().call('receiver.add', { body })
  const secretNote =
    receiver.form === 'webhook'
      ? `Messages are signed with this secret, which isn't shown again:\n${secret}\n`
      : ''
  io.out(
    `Drover now sends word to ${name} (${receiver.at}). Try it with: drover notify test ${name}\n${secretNote}`,
  )
}

const testChannels = async (io: Io, only: string | undefined): Promise<void> => {
  const names =
    only === undefined ? (await io.client().call('receiver.list')).map(({ name }) => name) : [only]
  if (names.length === 0)
    throw new CliError(1, 'there is no receiver', { remedy: 'Add one with: drover notify add NAME --to URL' })
  const failed: string[] = []
  for (const name of names) {
    const { at, failure } = await io.client().call('receiver.test', { params: { name } })
    io.out(`${sanitizeLine(`${name} (${at}): ${failure ?? 'arrived'}`)}\n`)
    if (failure !== null) failed.push(name)
  }
  if (failed.length > 0)
    throw new CliError(1, `the test didn't arrive at ${failed.join(', ')}`, {
      remedy: "Check its address, and that the coordinator's machine can reach it.",
    })
}

/** `drover notify add|test|remove [NAME]` */
export const notify: CliCommand = (program, io) => {
  program
    .command('notify')
    .description(
      'have word sent when a cluster needs somebody, and when that is over; drover get receivers lists to whom',
    )
    .addArgument(new Argument('<what>', 'add, test or remove').choices(['add', 'test', 'remove']))
    .argument('[name]', 'name of the receiver; test without one tries all', nameArgument)
    .option('--to <address>', 'its URL or e-mail address; - reads it from standard input')
    .addOption(
      new Option('--form <form>', 'what it understands (default: webhook)').choices(NOTIFICATION_FORMATS),
    )
    .option('--cluster <name>', 'only what concerns this cluster', nameArgument)
    .option('--quiet <hours>', 'when only what is lost is told, such as 22:00-07:00')
    .option('--time-zone <zone>', 'of those hours (default: UTC)')
    .addHelpText(
      'after',
      '\nExample: drover notify add phone --form ntfy --to https://ntfy.example.com/drover --quiet 22:00-07:00',
    )
    .action(async (what: string, name: string | undefined, options: Options) => {
      if (what !== 'add' && Object.keys(options).length > 0)
        throw new CliError(2, 'these options only work with drover notify add')
      if (what === 'test') return testChannels(io, name)
      if (name === undefined) throw new CliError(2, `which receiver? drover notify ${what} NAME`)
      if (what === 'add') return addChannel(io, name, options)
      await io.client().call('receiver.remove', { params: { name } })
      io.out(`Drover no longer sends word to ${name}.\n`)
    })
}
