import { Argument } from 'commander'
import { RequestIdSchema, SnapshotNameSchema, snapshotOfRequest } from '@drover/protocol'
import { approveForecast } from '../approve-forecast.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { follow } from '../follow.ts'
import type { Io } from '../io.ts'
import { sizeText } from '../render/listings.ts'
import { typedName } from '../typed-name.ts'
import { showPlan } from '../show-plan.ts'
import { nameArgument } from './describe.ts'
import { downloadSnapshot } from './download-snapshot.ts'

const EVERY = 500
const PATIENCE = 600_000
/** How long to wait for a host to report a snapshot that it has just taken. */
const LISTED = 20_000

/**
 * Validates a snapshot name argument. An invalid name is a usage error, raised before any request is sent.
 */
export const snapshotArgument = (text: string): string => {
  const parsed = SnapshotNameSchema.safeParse(text)
  if (!parsed.success)
    throw new CliError(
      2,
      `${JSON.stringify(text)} isn't a valid snapshot name: ${parsed.error.issues[0]?.message ?? ''}`,
    )
  return parsed.data
}

type Options = { readonly confirm?: string; readonly wait?: boolean; readonly to?: string }
type What = 'now' | 'delete' | 'download'

/**
 * `drover snapshot now CLUSTER`, `drover snapshot delete CLUSTER NAME` and `drover snapshot download CLUSTER
 * NAME --to FILE`
 */
export const snapshot: CliCommand = (program, io) => {
  program
    .command('snapshot')
    .description('take a snapshot of a cluster now, delete one, or download its copy')
    .addArgument(new Argument('<what>', 'now, delete or download').choices(['now', 'delete', 'download']))
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .argument('[name]', 'name of the snapshot to delete or download', snapshotArgument)
    .option('--confirm <name>', "the snapshot's name again, instead of typing it when asked")
    .option('--to <file>', 'new file for the download: the decrypted datastore, in SQLite format')
    .option('--wait', 'follow the run until it ends (the default on a terminal)')
    .addHelpText('after', '\nExample: drover snapshot now home && drover get snapshots home')
    .action(
      async (
        ...[what, cluster, name, options]: [
          what: What,
          cluster: string,
          name: string | undefined,
          options: Options,
        ]
      ) => {
        if (what === 'now') return takeNow(io, cluster, name)
        if (name === undefined)
          throw new CliError(2, `which snapshot? drover snapshot ${what} ${cluster} NAME`, {
            remedy: `List them with drover get snapshots ${cluster}`,
          })
        if (what === 'delete') return deleteOne(io, { cluster, name, options })
        if (options.to === undefined) throw new CliError(2, 'where to? Add --to FILE')
        await downloadSnapshot(io, { cluster, name, to: options.to })
      },
    )
}

const takeNow = async (io: Io, cluster: string, name: string | undefined): Promise<void> => {
  if (name !== undefined)
    throw new CliError(2, `unexpected argument ${JSON.stringify(name)}: Drover names snapshots itself`)
  const client = io.client()
  const asked = await client.call('snapshot.take', { params: { name: cluster } })
  const began = io.now()
  for (let state = asked.state; state !== 'done'; await io.sleep(EVERY)) {
    const request = await client.call('request.read', { params: { id: asked.id } })
    if (request.state === 'refused' || request.state === 'withdrawn')
      throw new CliError(1, `no snapshot was taken: ${request.message ?? ''}`, {
        remedy: `See the cluster with drover status ${cluster}`,
      })
    if (io.now() - began > PATIENCE)
      throw new CliError(1, `no server of ${cluster} has taken the snapshot within 10 min`, {
        remedy: `See the cluster with drover status ${cluster}`,
      })
    state = request.state
  }
  io.out(await takenText(io, cluster, snapshotOfRequest(RequestIdSchema.parse(asked.id))))
}

/** Waits for the host to report the new snapshot and describes it. On timeout, gives only its name. */
const takenText = async (io: Io, cluster: string, name: string): Promise<string> => {
  const began = io.now()
  for (;;) {
    const all = await io.client().call('snapshot.list')
    const found = all.find((one) => one.name === name && one.cluster === cluster)
    if (found !== undefined)
      return `took snapshot ${name} of ${cluster}: ${sizeText(found.bytes)}, ${String(found.objects)} objects, ${found.grade}, on ${found.host ?? 'the coordinator'}\n`
    if (io.now() - began > LISTED)
      return `took snapshot ${name} of ${cluster}; its server hasn't listed it yet\n`
    await io.sleep(EVERY)
  }
}

const deleteOne = async (
  io: Io,
  about: { readonly cluster: string; readonly name: string; readonly options: Options },
): Promise<void> => {
  const { cluster, name, options } = about
  await typedName(io, { name, warning: "This can't be undone.", given: options.confirm })
  if (await isOnlyCopied(io, cluster, name)) {
    await io.client().call('copy.delete', { params: { name: cluster, snapshot: name } })
    return io.out(`deleted the copy of snapshot ${name} of ${cluster}\n`)
  }
  const forecast = await io.client().call('snapshot.delete', { params: { name: cluster, snapshot: name } })
  showPlan(io, forecast)
  const run = await approveForecast(io, forecast)
  if (options.wait === true || io.isTerminal) await follow(io, run.id, forecast)
}

/**
 * Returns true if no host has the snapshot any more. Deleting it then needs no plan, and its cluster may no
 * longer exist.
 */
const isOnlyCopied = async (io: Io, cluster: string, name: string): Promise<boolean> => {
  const all = await io.client().call('snapshot.list')
  const found = all.filter((one) => one.cluster === cluster && one.name === name)
  return found.length > 0 && found.every(({ host }) => host === null)
}
