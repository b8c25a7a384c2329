import { Option } from 'commander'
import type { PlanResponse } from '@drover/protocol'
import { addApprovalOptions, type ApprovalOptions, executePlan } from '../../actions/execute-plan.ts'
import { nameArgument } from '../../input/arguments.ts'
import type { Io } from '../../io.ts'
import type { CliCommand } from '../../command.ts'

type Options = ApprovalOptions & { readonly install?: 'security' | 'all'; readonly host?: string[] }

const HELP = `
Example: drover upgrade os home --install security
It starts now, whatever the spec's window, and reboots nothing.
For the result: drover get os-updates home`

const planUpdates = (io: Io, name: string, { install, host: hosts }: Options): Promise<PlanResponse> =>
  io.client().call('os-update.plan', { params: { name }, body: { install, hosts } })

/** `drover upgrade os CLUSTER` */
export const upgradeOs: CliCommand = (command, io) => {
  command
    .description("install OS updates on a cluster's hosts with apt or dnf, servers one at a time")
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .addOption(
      new Option(
        '--install <which>',
        "which updates; default: security if the spec's osUpdates.install says so, otherwise all",
      ).choices(['security', 'all']),
    )
    .option(
      '--host <name>',
      'only this host; may be repeated',
      (name: string, earlier: string[] | undefined) => [...(earlier ?? []), nameArgument(name)],
    )
  addApprovalOptions(command)
    .addHelpText('after', HELP)
    .action(async (name: string, options: Options) =>
      executePlan(io, await planUpdates(io, name, options), options),
    )
}
