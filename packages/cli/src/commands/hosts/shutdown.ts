import { addApprovalOptions } from '../../actions/execute-plan.ts'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import type { Io } from '../../io.ts'
import { parseDurationMinutes } from '../../input/arguments.ts'
import { type MaintenanceFlags, runMaintenancePlan } from '../../maintenance/run-plan.ts'

const parseDeadline = (text: string): number => {
  const minutes = parseDurationMinutes(text)
  if (minutes <= 60) return minutes
  throw new CliError(2, `--deadline ${text} is too long: use at most 1h`)
}

type Flags = MaintenanceFlags & { readonly deadline?: number }

const MAX_ATTEMPTS = 3

/**
 * A run or a policy may change the cluster between the plan and its approval. A script can't plan again by
 * hand.
 */
const shutDown = async (io: Io, name: string, flags: Flags): Promise<void> => {
  const body = { deadlineMinutes: flags.deadline, dryRun: flags.dryRun }
  for (let attempt = 1; ; attempt += 1)
    try {
      const plan = await io.client().call('maintenance.shutdown', { params: { name }, body })
      return await runMaintenancePlan(io, plan, { ...flags, nothing: `No host of ${name} can be reached.` })
    } catch (error) {
      const isStale = error instanceof CliError && error.code === 'forecast.stale'
      if (!isStale || attempt === MAX_ATTEMPTS) throw error
      io.err(`${name} has changed meanwhile, so the shutdown is planned again\n`)
    }
}

/** `drover shutdown CLUSTER` */
export const shutdown: CliCommand = (command, io) => {
  command
    .description("take a snapshot, and power off all hosts of a cluster, the coordinator's last")
    .argument('<cluster>', 'the cluster')
    .option('--deadline <time>', 'by when the last host is to be off (default: 5m)', parseDeadline)
    .option('--dry-run', 'only show what would be done')
  addApprovalOptions(command)
    .addHelpText(
      'after',
      '\nExample: drover shutdown home\nTurn the hosts on in any order, and the cluster returns by itself.',
    )
    .action((name: string, flags: Flags) => shutDown(io, name, flags))
}
