import { approvePlan } from '../actions/approve-plan.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { followRun } from '../follow/follow-run.ts'
import { confirmByTypingName } from '../input/confirm-name.ts'
import { printPlan } from '../actions/print-plan.ts'
import { nameArgument } from './describe.ts'
import { snapshotArgument } from './snapshot.ts'

const WARNING =
  'Everything written since that snapshot will be set aside, and the API will be unavailable during the restore.'

/** `drover restore CLUSTER --snapshot NAME|--latest` */
export const restore: CliCommand = (program, io) => {
  program
    .command('restore')
    .description('restore a cluster from a snapshot; its current data is set aside on its servers')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .option('--snapshot <name>', 'name of the snapshot (drover get snapshots)', snapshotArgument)
    .option('--latest', 'use the newest good one')
    .option('--without <host...>', "servers that are gone for good: the restore won't wait for them", [])
    .option('--onto <host>', 'a free host that becomes the only server: all servers are gone for good')
    .option('--with-k3s', 'go back to the k3s that took the snapshot, too')
    .option('--confirm <name>', "the cluster's name again, instead of typing it when asked")
    .option('--wait', 'follow the run until it ends (the default on a terminal)')
    .addHelpText('after', '\nExample: drover restore home --latest')
    .action(
      async (
        name: string,
        options: {
          snapshot?: string
          latest?: boolean
          without: string[]
          onto?: string
          withK3s?: boolean
          confirm?: string
          wait?: boolean
        },
      ) => {
        const { snapshot = null, latest = false } = options
        if ((snapshot === null) !== latest)
          throw new CliError(2, 'which snapshot? Add --snapshot NAME or --latest', {
            remedy: `List them with drover get snapshots ${name}`,
          })
        const plan = await io.client().call('snapshot.restore', {
          params: { name },
          body: {
            snapshot,
            ...(options.without.length === 0 ? {} : { without: options.without }),
            ...(options.onto === undefined ? {} : { onto: options.onto }),
            ...(options.withK3s === true ? { withK3s: true } : {}),
          },
        })
        printPlan(io, plan)
        await confirmByTypingName(io, { name, warning: WARNING, given: options.confirm })
        const run = await approvePlan(io, plan)
        if (options.wait === true || io.isTerminal) await followRun(io, run.id, plan)
      },
    )
}
