import { Option } from 'commander'
import { approvePlan, confirmPlanByName, showPlan } from '../../actions/execute-plan.ts'
import { withFetchedBackup } from '../../actions/wait-for-fetch.ts'
import { CliError } from '../../cli-error.ts'
import { RESTORE_TABLE } from '../../command-hints.ts'
import type { CliCommand } from '../../command.ts'
import { nameArgument, namespaceArgument, snapshotArgument } from '../../input/arguments.ts'
import { VERBOSE_OPTION } from '../../follow/follow-run.ts'
import { offerVolumeRestore } from '../../actions/restore-volumes.ts'
import { restoreNamespace } from '../../actions/restore-namespace.ts'
import { WAIT_OPTION } from '../../input/shared-options.ts'
import { addConsentOptions, type ConsentOptions } from '../../actions/recovery-consent.ts'

type Options = ConsentOptions & {
  readonly snapshot?: string
  readonly namespace?: string
  readonly latest?: boolean
  readonly start?: string[]
  readonly without: string[]
  readonly onto?: string
  readonly withK3s?: boolean
  readonly confirm?: string
  readonly wait?: boolean
}

const WARNING =
  'The cluster will lose everything written since that snapshot, and the API will be unavailable during the restore.'

/** `drover restore CLUSTER --snapshot NAME|--latest`, or `drover restore CLUSTER -n NAMESPACE` */
export const restore: CliCommand = (command, io) => {
  addConsentOptions(command)
    .description('restore a cluster from a snapshot, or one namespace with its data')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .addOption(
      new Option(
        '-n, --namespace <name>',
        'create only what this namespace lacks, with the data of its volumes',
      )
        .argParser(namespaceArgument)
        .conflicts(['without', 'onto', 'withK3s', 'confirm', 'withoutBackup', 'endHold']),
    )
    .option(
      '--start <kind/name>',
      'with --namespace, run this one-time task again instead of leaving it out; repeatable',
      (task: string, before: readonly string[] | undefined) => [...(before ?? []), task],
    )
    .option('--snapshot <name>', 'name of the snapshot (drover get snapshots)', snapshotArgument)
    .option('--latest', 'use the newest snapshot that is graded good')
    .option(
      '--without <host...>',
      "servers (with --onto, also agents) that are permanently lost: the restore won't wait for them",
      [],
    )
    .option(
      '--onto <host>',
      'an agent of the cluster or a free host that becomes the only server, if all servers are permanently lost',
    )
    .option('--with-k3s', 'also roll back k3s to the version that took the snapshot')
    .option('--confirm <name>', "the cluster's name again, instead of typing it when asked")
    .option('-y, --yes', "with --namespace, don't ask for confirmation")
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .addHelpText(
      'after',
      `\nWithout --namespace, this restores the Kubernetes objects, and not the data in volumes. The servers keep the current ones as a rollback copy.\n${RESTORE_TABLE}\n\nExample: drover restore home --latest`,
    )
    .hook('preAction', () => {
      const { snapshot, namespace, latest = false, start } = command.opts<Options>()
      if (start !== undefined && namespace === undefined)
        throw new CliError(2, '--start only works with --namespace')
      if (snapshot === undefined ? !latest && namespace === undefined : latest)
        throw new CliError(2, 'which snapshot? Add --snapshot NAME or --latest', {
          remedy: `List them with drover get snapshots ${String(command.processedArgs[0])}\n\n${RESTORE_TABLE}`,
        })
    })
    .action(async (name: string, options: Options) => {
      const { namespace, snapshot, latest, start } = options
      const body = {
        ...(snapshot !== undefined && { snapshot }),
        ...(latest === true && { latest }),
        ...(start && { start }),
      }
      if (namespace !== undefined) return restoreNamespace(io, { name, namespace }, { ...options, body })
      const plan = await withFetchedBackup(io, name, () =>
        io.client().call('snapshot.restore', {
          params: { name },
          body: {
            snapshot: snapshot ?? null,
            ...(options.without.length === 0 ? {} : { without: options.without }),
            ...(options.onto === undefined ? {} : { onto: options.onto }),
            ...(options.withK3s === true ? { withK3s: true } : {}),
          },
        }),
      )
      showPlan(io, plan)
      await confirmPlanByName(io, plan, { name, warning: WARNING, given: options.confirm })
      await approvePlan(io, plan, options)
      await offerVolumeRestore(io, plan, options)
    })
}
