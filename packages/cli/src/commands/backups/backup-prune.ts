import { RETENTION_RULES, type RetentionEntry, type RetentionReason } from '@drover/protocol/backups'
import { pluralize, formatSize, formatUtcMinute } from '@drover/protocol/summary'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { nameArgument } from '../../input/arguments.ts'
import type { Io } from '../../io.ts'
import { renderList, type ResourceListing } from '../../render/text/list-output.ts'
import { sanitizeText } from '../../sanitize-text.ts'
import { DRY_RUN_NOTICE, printResult } from '../../output.ts'
import { alwaysWaitsOption } from '../../input/shared-options.ts'

type Options = Readonly<Partial<Record<'target' | `keep${string}`, string>>> & {
  readonly dryRun?: true
  readonly endGracePeriod?: true
}

const EXAMPLES = `
The coordinator prunes by itself every ten minutes.

Examples:
  drover backup prune --dry-run
  drover backup prune home --target offsite --keep-monthly 3`

const REASONS: Readonly<Partial<Record<RetentionReason, string>>> = {
  recent: 'stored in the last 7 days',
  'grace-period': 'the spec has changed lately',
  'other-server': 'only one other server has newer ones',
  requested: 'requested by a user',
  misdated: 'wrong date',
  damaged: 'damaged, not yet replaced',
  unchecked: 'not checked yet',
  restore: 'a restore needs it',
  fetched: 'fetched on request',
  replaced: 're-encrypted since',
  deleted: 'its snapshot was deleted',
}

const LISTING: ResourceListing<RetentionEntry> = {
  name: ({ snapshot, id }) => snapshot ?? id ?? '',
  none: 'No backups of snapshots or of the coordinator.',
  columns: [
    ['WHERE', ({ target }) => target ?? 'coordinator'],
    [
      'CLUSTER',
      ({ cluster, earlierCluster }) =>
        `${cluster ?? '(coordinator)'}${earlierCluster === true ? ' (earlier)' : ''}`,
    ],
    ['BACKUP', ({ snapshot, id }) => snapshot ?? id ?? ''],
    ['TAKEN (UTC)', ({ at }) => formatUtcMinute(at)],
    ['SIZE', ({ bytes }) => formatSize(bytes)],
    ['ACTION', ({ action }) => action],
    ['WHY', ({ reasons }) => reasons.map((one) => REASONS[one] ?? one).join(', ') || 'no rule keeps it'],
  ],
}

const parseCount = (text: string): string => {
  if (/^(?:\d{1,3}|1000)$/.test(text)) return text
  throw new CliError(2, `${JSON.stringify(text)} isn't a whole number from 0 to 1000`)
}

const previewOf = (options: Options): Record<string, string> =>
  Object.fromEntries(
    RETENTION_RULES.flatMap((rule) => {
      const count = options[`keep${rule.charAt(0).toUpperCase()}${rule.slice(1)}`]
      return count === undefined ? [] : [[rule, count]]
    }),
  )

const summarize = (entries: readonly RetentionEntry[], isDryRun: boolean): string => {
  const part = (action: RetentionEntry['action'], text: string): readonly string[] => {
    const some = entries.filter((one) => one.action === action)
    const size = formatSize(some.reduce((sum, { bytes }) => sum + bytes, 0))
    return some.length === 0 ? [] : [`${text} ${pluralize(some.length, 'backup')} (${size}).`]
  }
  return [
    ...part('keep', 'Keeping'),
    ...part('removed', 'Removed'),
    ...part('remove', isDryRun ? 'Would remove' : 'Still to be removed in the background:'),
    ...part('locked', 'Object lock still protects'),
    ...(isDryRun ? [DRY_RUN_NOTICE] : []),
  ].join(' ')
}

const pruneNow = (io: Io, cluster: string | undefined, body: Pick<Options, 'target' | 'endGracePeriod'>) => {
  io.err('Pruning …\n')
  return cluster === undefined
    ? io.client().call('retention.prune', { body })
    : io.client().call('retention.prune-cluster', { params: { name: cluster }, body })
}

const endingOf = ({ endGracePeriod }: Options, isAllowed: boolean): Pick<Options, 'endGracePeriod'> => {
  if (endGracePeriod === undefined) return {}
  if (isAllowed) return { endGracePeriod }
  throw new CliError(2, "--end-grace-period needs a cluster, and can't be previewed", {
    remedy: 'To see how many backups it would delete: drover status',
  })
}

const volumesHint = (cluster: string | undefined): string =>
  `Volume backups are pruned in the background. To see them: drover get volumes ${cluster === undefined ? '' : `${cluster} `}-o wide\n`

const run = async (io: Io, cluster: string | undefined, options: Options): Promise<void> => {
  const preview = previewOf(options)
  const where = options.target === undefined ? {} : { target: options.target }
  const isDryRun = options.dryRun === true || Object.keys(preview).length > 0
  const ending = endingOf(options, cluster !== undefined && !isDryRun)
  const query = { ...preview, ...where, ...(cluster === undefined ? {} : { cluster }) }
  const entries = await (isDryRun
    ? io.client().call('retention.list', { query })
    : pruneNow(io, cluster, { ...where, ...ending }))
  printResult(
    io,
    entries,
    sanitizeText(`${renderList(entries, LISTING, 'table')}\n${summarize(entries, isDryRun)}\n`),
  )
  if ('endGracePeriod' in ending || entries.length === 0) io.err(volumesHint(cluster))
  const errors = new Set(
    entries.flatMap(({ target, error }) =>
      error === undefined ? [] : `${target ?? 'coordinator'}: ${error}`,
    ),
  )
  if (errors.size > 0)
    throw new CliError(1, `some backups couldn't be removed: ${[...errors].join('; ')}`, {
      remedy: 'The coordinator tries again by itself. To follow that: drover get tasks',
    })
}

/** `drover backup prune [CLUSTER]` */
export const backupPrune: CliCommand = (command, io) => {
  command
    .description('show which backups are kept and why, and remove the others now')
    .argument(
      '[cluster]',
      "name of the cluster (default: all, and the coordinator's own backups)",
      nameArgument,
    )
    .option('--target <name>', "only this target (default: all, and the coordinator's disk)", nameArgument)
    .option('--dry-run', 'remove nothing')
    .option(
      '--end-grace-period',
      "also remove the snapshot and volume backups that the cluster's changed spec no longer keeps",
    )
    .addOption(alwaysWaitsOption())
  for (const rule of RETENTION_RULES)
    command.option(
      `--keep-${rule} <count>`,
      `preview another count for ${rule}; implies --dry-run`,
      parseCount,
    )
  command
    .addHelpText('after', EXAMPLES)
    .action((cluster: string | undefined, options: Options) => run(io, cluster, options))
}
