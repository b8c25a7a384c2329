import type { Command } from 'commander'
import { shellLine } from '@drover/protocol'
import { type RetentionPolicy, targetLabelOf, type TargetResponse } from '@drover/protocol/backups'
import { formatSize } from '@drover/protocol/summary'
import type { CliCommand } from '../../command.ts'
import { addTarget } from '../../coordinator/allow-folder.ts'
import { nameArgument } from '../../input/arguments.ts'
import {
  addTargetOptions,
  newTargetOf,
  targetChangeOf,
  type TargetOptions,
} from '../../input/target-options.ts'
import type { Io } from '../../io.ts'
import { renderList, type ResourceListing } from '../../render/text/list-output.ts'
import { sanitizeLines, sanitizeText } from '../../sanitize-text.ts'
import { printResult } from '../../output.ts'
import { formatAge } from '../../render/text/units.ts'
import { addSshOptions, type HostOptions, type SshOptions } from '../../up/options.ts'
import { withSession } from '../../up/session.ts'

const formatRetention = (retention: RetentionPolicy): string =>
  (['last', 'hourly', 'daily', 'weekly', 'monthly'] as const)
    .flatMap((rule) => ((retention[rule] ?? 0) > 0 ? [`${rule} ${String(retention[rule])}`] : []))
    .join(', ')

const statusOf = ({ error, checkedAt, pending }: TargetResponse): string => {
  if (error !== null) return 'failing'
  if (checkedAt === null) return 'checking'
  return pending === 0 ? 'up to date' : `${String(pending)} to upload`
}

/** Columns of `backup target list`. Ages are measured from `now` (ms). */
const targetListing = (now: number): ResourceListing<TargetResponse> => ({
  name: ({ name }) => name,
  none: 'No backup targets. Add one with: drover backup target add NAME s3://BUCKET/PREFIX',
  columns: [
    ['NAME', ({ name }) => name],
    ['URL', ({ url }) => url],
    ['CLUSTERS', ({ clusters }) => clusters?.join(',') ?? 'all'],
    ['BACKUPS', ({ backups }) => String(backups)],
    ['SIZE', ({ bytes }) => formatSize(bytes)],
    ['NEWEST', ({ newestAt }) => formatAge(now, newestAt)],
    ['KEEPS', ({ retention }) => formatRetention(retention)],
    ['STATUS', statusOf],
  ],
})

const EXAMPLES = `
Examples:
  drover backup target add offsite s3://backups/drover --endpoint s3.example.com --credentials-file s3.env
  drover backup target add nas /mnt/nas/drover --keep-monthly 12`

const scopeOf = ({ clusters, retention }: TargetResponse): string =>
  `It gets the backups of ${clusters?.join(', ') ?? 'all clusters'} and of the coordinator, and keeps: ${formatRetention(retention)}.`

type AddOptions = TargetOptions & Pick<HostOptions, 'coordinator' | keyof SshOptions>

const addCommand = (group: Command, io: Io): void => {
  const command = group
    .command('add')
    .description('test a bucket or folder by writing, reading and deleting a file, then upload backups to it')
    .argument('<name>', 'name for the target', nameArgument)
    .argument(
      '<url>',
      "s3://BUCKET/PREFIX, or a folder on the coordinator's machine, which is set up over ssh",
    )
  addSshOptions(addTargetOptions(command))
    .option(
      '--coordinator <host>',
      "for a folder: the coordinator's machine (default: the known host that has it)",
    )
    .addHelpText('after', EXAMPLES)
    .action(async (name: string, url: string, options: AddOptions) => {
      const body = await newTargetOf(io, { name, url }, options)
      const commandLine = shellLine(['drover', ...process.argv.slice(2)])
      io.out(sanitizeLines([`Testing ${url} …`]))
      const { target, notes } = await addTarget(io, { body, host: options.coordinator }, (work) =>
        withSession(io, { options, commandLine }, work),
      )
      printResult(
        io,
        { target, notes },
        sanitizeLines([
          `Added the ${targetLabelOf(url)} target ${name}. ${scopeOf(target)}`,
          ...notes,
          'To follow the uploads: drover backup target list',
        ]),
      )
    })
}

const updateCommand = (group: Command, io: Io): void =>
  void addTargetOptions(
    group
      .command('update')
      .description("change a target's settings or credentials; what you leave out stays")
      .argument('<name>', 'name of the target', nameArgument),
  )
    .option('--credentials-from-env', 'replace the credentials with those in the AWS_* variables')
    .option('--all-clusters', 'upload the backups of all clusters again')
    .addHelpText('after', '\nExample: drover backup target update offsite --keep-monthly 6')
    .action(async (name: string, options: TargetOptions) => {
      const body = await targetChangeOf(io, options)
      const { target, notes } = await io.client().call('target.update', { params: { name }, body })
      printResult(
        io,
        { target, notes },
        sanitizeLines([`Updated the target ${name}. ${scopeOf(target)}`, ...notes]),
      )
    })

/** `drover backup target add|list|update|test|remove` */
export const backupTarget: CliCommand = (group, io) => {
  group
    .description('manage the S3 buckets and folders to which backups are uploaded')
    .addHelpText('after', '\nExample: drover backup target add nas /mnt/nas/drover')
  addCommand(group, io)
  group
    .command('list')
    .description('list the targets, what they hold, and why any is failing')
    .addHelpText('after', '\nExample: drover backup target list')
    .action(async () => {
      const targets = await io.client().call('target.list')
      const errors = targets.flatMap(({ name, error, unreadable = [] }) => [
        ...(error === null ? [] : ['', `${name}: ${error}`]),
        ...unreadable.map((text) => `${name} can't deliver ${text}`),
      ])
      printResult(
        io,
        targets,
        sanitizeText(renderList(targets, targetListing(io.now()), 'table')) + sanitizeLines(errors),
      )
    })
  updateCommand(group, io)
  group
    .command('test')
    .description('write, read and delete a file in a target')
    .argument('<name>', 'name of the target', nameArgument)
    .addHelpText('after', '\nExample: drover backup target test offsite')
    .action(async (name: string) => {
      io.out(`Testing ${name} …\n`)
      const { target, notes } = await io.client().call('target.test', { params: { name } })
      printResult(io, { target, notes }, sanitizeLines([`${name} (${target.url}) works.`, ...notes]))
    })
  group
    .command('remove')
    .description('stop uploading to a target and forget its credentials; the backups in it stay')
    .argument('<name>', 'name of the target', nameArgument)
    .addHelpText('after', '\nExample: drover backup target remove offsite')
    .action(async (name: string) => {
      const target = await io.client().call('target.remove', { params: { name } })
      printResult(
        io,
        { target },
        sanitizeLines([
          `Removed the target ${name}. The backups in ${target.url} stay there, and are no longer pruned.`,
        ]),
      )
    })
}
