import { formatSize, pluralize } from '@drover/protocol/summary'
import { type VolumeMove, type VolumeRestore, type VolumeSelection } from '@drover/protocol/volumes'
import { addApprovalOptions, type ApprovalOptions } from '../../actions/execute-plan.ts'
import { backUpVolumes, describeVolumeBackups, throwOnUnsavedVolumes } from '../../actions/back-up-volumes.ts'
import { deleteVolumeBackups, type DeletionOptions } from '../../actions/delete-volume-backups.ts'
import { moveVolumes } from '../../actions/move-volumes.ts'
import { restoreVolumes } from '../../actions/restore-volumes.ts'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { claimArgument, nameArgument, parseDurationMinutes } from '../../input/arguments.ts'
import { addClusterArgument } from '../../input/cluster-argument.ts'
import { LISTS } from '../../lists/index.ts'
import { listCommand } from '../../lists/print-list.ts'
import { printResult } from '../../output.ts'
import { sanitizeLines } from '../../sanitize-text.ts'
import { alwaysWaitsOption } from '../../input/shared-options.ts'
import { downloadFiles, listFiles, restoreFile } from './volume-files.ts'

const claimsArgument = (text: string, before: readonly string[] = []): string[] => [
  ...before,
  claimArgument(text),
]

const NAMESPACE_OPTION = ['-n, --namespace <name>', 'only the claims in this namespace'] as const

const selectionOf = (claims: readonly string[], namespace: string | undefined): VolumeSelection => ({
  ...(claims.length === 0 ? {} : { claims: [...claims] }),
  ...(namespace === undefined ? {} : { namespace }),
})

const backup: CliCommand = (command, io) => {
  addClusterArgument(command, io)
    .description('back up volumes now, and wait for the result')
    .argument('[claim...]', 'NAMESPACE/CLAIM (default: all that the spec selects)', claimsArgument)
    .option(...NAMESPACE_OPTION)
    .addOption(alwaysWaitsOption())
    .addHelpText('after', '\nExample: drover volume backup home shop/data-postgres-0')
    .action(async (name: string, claims: readonly string[], { namespace }: VolumeSelection) => {
      const volumes = await backUpVolumes(io, name, selectionOf(claims, namespace))
      printResult(io, volumes, describeVolumeBackups(volumes))
      throwOnUnsavedVolumes(name, volumes)
    })
}

type RestoreOptions = ApprovalOptions & Omit<VolumeRestore, 'claims'> & { readonly all?: true }

const restore: CliCommand = (command, io) => {
  command
    .description('restore volumes from their backups; the current data is kept in its PersistentVolume')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .argument('[claim...]', 'NAMESPACE/CLAIM', claimsArgument)
    .option(...NAMESPACE_OPTION)
    .option('--lost', 'the claims whose host or folder is gone')
    .option('--all', 'every claim that has a backup, also deleted ones')
    .option(
      '--backup <id>',
      "one claim's backup, from drover get volumes -o wide; the others get theirs of its set (default: the newest good one)",
    )
    .option('--as <name>', 'restore one claim under this name, beside the original')
    .option('--into <claim>', "restore one claim's files into this empty CSI or NFS claim in its namespace")
    .option('--onto <host>', 'the host that gets the data (default: where it is or was)', nameArgument)
    .option('--empty', 'give the named claims, whose data is lost, empty volumes instead of a backup')
    .option('--partial <claim>', 'use the claim that a failed load of the dump has left, instead of a backup')
  addApprovalOptions(command)
    .addHelpText('after', '\nExample: drover volume restore home shop/data-postgres-0')
    .hook('preAction', ({ args: [name = '', ...claims] }) => {
      const { namespace, lost, all } = command.opts<RestoreOptions>()
      if (claims.length === 0 && (namespace ?? lost ?? all) === undefined)
        throw new CliError(2, 'which volumes? Name claims, or add --namespace NAME, --lost or --all', {
          remedy: `List them with drover get volumes ${name}`,
        })
    })
    .action((name: string, claims: readonly string[], options: RestoreOptions) => {
      const { namespace, lost, backup: id, as, into, onto, partial, empty } = options
      const given = Object.entries({ lost, backup: id, as, into, onto, partial, empty }).filter(
        ([, value]) => value !== undefined,
      )
      return restoreVolumes(io, name, {
        ...options,
        body: { ...selectionOf(claims, namespace), ...Object.fromEntries(given) },
      })
    })
}

type MoveOptions = ApprovalOptions &
  Omit<VolumeMove, 'claims' | 'maxStopMinutes'> & { readonly maxStop?: number }

const move: CliCommand = (command, io) => {
  command
    .description('move volumes to another host without losing a write; the old volumes stay')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .argument('[claim...]', "NAMESPACE/CLAIM; its pods' other claims move with it", claimsArgument)
    .option(...NAMESPACE_OPTION)
    .option('--from <host>', 'the claims on this host', nameArgument)
    .option('--onto <host>', 'the host that gets the data (default: one where the pods fit)', nameArgument)
    .option(
      '--max-stop <duration>',
      'how long a workload may be stopped, up to 12h (default: 30m)',
      parseDurationMinutes,
    )
  addApprovalOptions(command)
    .addHelpText('after', '\nExample: drover volume move home shop/data-postgres-0 --onto node-3')
    .hook('preAction', ({ args: [name = '', ...claims] }) => {
      const { namespace, from } = command.opts<MoveOptions>()
      if (claims.length === 0 && (namespace ?? from) === undefined)
        throw new CliError(2, 'which volumes? Name claims, or add --namespace NAME or --from HOST', {
          remedy: `List them with drover get volumes ${name}`,
        })
    })
    .action((name: string, claims: readonly string[], options: MoveOptions) => {
      const { namespace, from, onto, maxStop: maxStopMinutes } = options
      const body = {
        ...selectionOf(claims, namespace),
        ...(from && { from }),
        ...(onto && { onto }),
        ...(maxStopMinutes && { maxStopMinutes }),
      }
      return moveVolumes(io, name, { ...options, body })
    })
}

const deleteBackups: CliCommand = (command, io) => {
  command
    .description(
      'delete all backups of a claim, or of the deleted claims, also on other hosts and in targets',
    )
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .argument('[claim]', 'NAMESPACE/CLAIM', claimArgument)
    .option('--deleted', 'instead of one claim: all claims that no longer exist')
    .option(
      '--older-than <age>',
      'with --deleted: only those whose last backup is older, such as 30d',
      parseDurationMinutes,
    )
    .option(
      '--confirm <claim>',
      "the claim's name again, or with --deleted the cluster's, instead of typing it when asked",
    )
    .addHelpText(
      'after',
      '\nExamples:\n  drover volume delete-backups home shop/old-data\n  drover volume delete-backups home --deleted --older-than 30d',
    )
    .action((name: string, claim: string | undefined, options: DeletionOptions) =>
      deleteVolumeBackups(io, name, { ...options, claim }),
    )
}

const accept: CliCommand = (command, io) => {
  command
    .description(
      'accept that a claim has shrunk, so that its full backups expire; delete its incomplete ones',
    )
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .argument('<claim>', 'NAMESPACE/CLAIM', claimArgument)
    .addHelpText('after', '\nExample: drover volume accept home shop/files')
    .action(async (name: string, given: string) => {
      const [namespace = '', claim = ''] = given.split('/')
      const result = await io.client().call('volume.accept', { params: { name, namespace, claim } })
      const { acceptedBytes, deleted } = result
      const done = [
        ...(acceptedBytes === null
          ? []
          : [
              `accepted that ${given} has ${formatSize(acceptedBytes)}; its earlier backups now expire as usual`,
            ]),
        ...(deleted === 0 ? [] : [`deleted ${pluralize(deleted, 'incomplete backup')} of ${given}`]),
      ]
      const nothing = `${given} hasn't shrunk, and has no incomplete backup: nothing was changed`
      printResult(io, result, sanitizeLines(done.length === 0 ? [nothing] : done))
    })
}

/** `drover volume SUB` */
export const volume: CliCommand = (group, io) => {
  group
    .description('back up, restore and move the data in volumes')
    .addHelpText('after', '\nExample: drover volume list home')
  listCommand(LISTS.volumes)(
    group.command('list').description('list the claims, and their newest backups'),
    io,
  )
  for (const [name, define] of Object.entries({
    backup,
    restore,
    'restore-file': restoreFile,
    files: listFiles,
    download: downloadFiles,
    move,
    accept,
    'delete-backups': deleteBackups,
  }))
    define(group.command(name), io)
}
