import { Argument } from 'commander'
import { pluralize, formatSize } from '@drover/protocol/summary'
import { approvePlan, printPlan } from '../../actions/execute-plan.ts'
import { requestSnapshot } from '../../actions/request-snapshot.ts'
import { CliError, nullOnCliError } from '../../cli-error.ts'
import { type CliCommand, pathOf } from '../../command.ts'
import { fetchSnapshots } from '../../queries/backups.ts'
import type { Io } from '../../io.ts'
import { LISTS } from '../../lists/index.ts'
import { printNounList } from '../../lists/print-list.ts'
import { confirmByTypingName } from '../../input/confirm.ts'
import { downloadSnapshot } from '../../actions/download-snapshot.ts'
import { nameArgument, snapshotArgument } from '../../input/arguments.ts'
import { fetchOnlyClusterName } from '../../input/cluster-argument.ts'
import { printResult } from '../../output.ts'
import { VERBOSE_OPTION } from '../../follow/follow-run.ts'
import { WAIT_OPTION } from '../../input/shared-options.ts'
import { Pending, waitFor } from '../../client/wait-for.ts'

/** How long to wait for a host to report a snapshot that it has just taken. */
const LISTING_TIMEOUT_MS = 20_000

type Options = { readonly confirm?: string; readonly wait?: boolean; readonly to?: string }

const SUBCOMMANDS = ['create', 'list', 'delete', 'download'] as const
type Subcommand = (typeof SUBCOMMANDS)[number]

const namesOnlySnapshot = ([what, ...names]: readonly string[]): boolean =>
  what === 'download' && names.length === 1

/** `drover snapshot create|list|delete|download CLUSTER [NAME]` */
export const snapshot: CliCommand = (command, io) => {
  command
    .description('take a snapshot of a cluster now, list the snapshots, delete one, or download its backup')
    .addArgument(new Argument('<what>', 'what to do').choices(SUBCOMMANDS))
    .argument(
      '[cluster]',
      'name of the cluster; optional for list, and for create and download if there is only one',
      (text) => (namesOnlySnapshot(command.args) ? snapshotArgument(text) : nameArgument(text)),
    )
    .argument('[name]', 'name of the snapshot to delete or download', snapshotArgument)
    .option('--confirm <name>', "the snapshot's name again, instead of typing it when asked")
    .option('--to <file>', 'new file for the download: the decrypted SQLite database or etcd snapshot')
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .addHelpText('after', '\nExample: drover snapshot create home && drover get snapshots home')
    .hook('preAction', ({ processedArgs }) => {
      const [what, cluster] = processedArgs as [Subcommand, string | undefined]
      if (what !== 'list' && what !== 'create' && cluster === undefined)
        throw new CliError(2, `which cluster? drover snapshot ${what} CLUSTER`)
    })
    .action(
      async (
        ...[what, cluster = '', name, options]: [
          what: Subcommand,
          cluster: string | undefined,
          name: string | undefined,
          options: Options,
        ]
      ) => {
        if (what === 'list') return listSnapshots(io, cluster, name)
        if (what === 'create')
          return takeSnapshot(io, cluster || (await fetchOnlyClusterName(io, 'drover snapshot create')), name)
        if (what === 'download')
          return download(io, [cluster, name], { to: options.to, command: `${pathOf(command)} ${what}` })
        if (name === undefined) throw missingNameError(what, cluster)
        await deleteSnapshot(io, { cluster, name, options })
      },
    )
}

const listSnapshots = (io: Io, cluster: string, name: string | undefined): Promise<void> =>
  printNounList(io, LISTS.snapshots, {
    cluster: cluster || undefined,
    names: name === undefined ? [] : [name],
  })

const missingNameError = (what: Subcommand, cluster: string): CliError =>
  new CliError(2, `which snapshot? drover snapshot ${what} ${cluster} NAME`, {
    remedy: `List them with drover get snapshots ${cluster}`,
  })

/** With `--to`, a single argument names a snapshot of the only cluster. */
const download = async (
  io: Io,
  [first, second]: readonly [string, string | undefined],
  { to, command }: { readonly to: string | undefined; readonly command: string },
): Promise<void> => {
  if (to === undefined)
    throw second === undefined
      ? missingNameError('download', first)
      : new CliError(2, 'where to? Add --to FILE')
  const cluster = second === undefined ? await fetchOnlyClusterName(io, command, [first, '--to', to]) : first
  await downloadSnapshot(io, { cluster, name: second ?? first, to })
}

const takeSnapshot = async (io: Io, cluster: string, name: string | undefined): Promise<void> => {
  if (name !== undefined)
    throw new CliError(2, `unexpected argument ${JSON.stringify(name)}: Drover names snapshots itself`)
  await printNewSnapshot(io, cluster, await requestSnapshot(io, cluster))
}

/** Waits for the host to report the new snapshot and describes it. On timeout, gives only its name. */
const printNewSnapshot = (io: Io, cluster: string, name: string): Promise<void> => {
  const took = `took snapshot ${name} of ${cluster}`
  return waitFor(io, {
    what: `snapshot ${name}`,
    intervalMs: 500,
    poll: async () => {
      const all = await fetchSnapshots(io, cluster)
      const found = all.find((one) => one.name === name)
      if (found === undefined) return new Pending()
      const details = `${formatSize(found.bytes)}, ${pluralize(found.objects, 'object')}, ${found.grade}`
      return printResult(io, found, `${took}: ${details}, on ${found.host ?? 'the coordinator'}\n`)
    },
    limitMs: LISTING_TIMEOUT_MS,
    onTimeout: () => printResult(io, { name, cluster }, `${took}; its server hasn't listed it yet\n`),
  })
}

const deleteSnapshot = async (
  io: Io,
  target: { readonly cluster: string; readonly name: string; readonly options: Options },
): Promise<void> => {
  const { cluster, name, options } = target
  await confirmByTypingName(io, { name, warning: "This can't be undone.", given: options.confirm })
  if (await existsOnlyAsBackup(io, cluster, name)) {
    await io.client().call('copy.delete', { params: { name: cluster, snapshot: name } })
    return printResult(
      io,
      { plan: null, run: null },
      `deleted the backup of snapshot ${name} of ${cluster}\n`,
    )
  }
  const plan = await io.client().call('snapshot.delete', { params: { name: cluster, snapshot: name } })
  printPlan(io, plan)
  await approvePlan(io, plan, options)
}

/**
 * Returns true if no host has the snapshot any more. Deleting it then needs no plan, and its cluster may no
 * longer exist.
 */
const existsOnlyAsBackup = async (io: Io, cluster: string, name: string): Promise<boolean> => {
  const all = await fetchSnapshots(io, cluster)
  const found = all.filter((one) => one.name === name)
  if (found.length > 0) return found.every(({ host }) => host === null)
  const inTargets = await io.client().call('retention.list', { query: { cluster } }).catch(nullOnCliError)
  return inTargets?.some((one) => one.snapshot === name) === true
}
