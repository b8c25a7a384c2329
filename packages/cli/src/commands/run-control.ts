import type { RunResponse } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { followPlan } from '../actions/execute-plan.ts'
import { VERBOSE_OPTION } from '../follow/follow-run.ts'
import type { Io } from '../io.ts'
import { nameArgument } from '../input/arguments.ts'
import { printResult } from '../output.ts'
import { fetchPlan } from '../queries/resources.ts'
import { shouldFollow, WAIT_OPTION } from '../input/shared-options.ts'

const runArgument = (text: string): string => {
  if (!/^run-[a-z2-7]{16}$/.test(text))
    throw new CliError(2, `${JSON.stringify(text)} isn't the ID of a run: see drover get runs`)
  return text
}

/** Prints the state of a stopped run, and the command that continues it. */
const reportStop = (io: Io, run: RunResponse, verb: 'retry' | 'resume'): void =>
  printResult(io, { run }, `Run ${run.id} is now ${run.state}. Continue it with: drover ${verb} ${run.id}\n`)

/** `drover cancel RUN` */
export const cancel: CliCommand = (command, io) => {
  command
    .description('stop a run after its current steps')
    .argument('<run>', 'ID of the run', runArgument)
    .addHelpText('after', '\nExample: drover cancel run-abcdefghijklmnop')
    .action(async (id: string) =>
      reportStop(io, await io.client().call('run.cancel', { params: { id } }), 'retry'),
    )
}

/** `drover pause RUN` */
export const pause: CliCommand = (command, io) => {
  command
    .description('pause a run after its current steps')
    .argument('<run>', 'ID of the run', runArgument)
    .addHelpText('after', '\nExample: drover pause run-abcdefghijklmnop')
    .action(async (id: string) =>
      reportStop(io, await io.client().call('run.pause', { params: { id } }), 'resume'),
    )
}

/** Prints the state of a resumed run, and follows it on a terminal or with `--wait`. */
const reportAndFollow = async (
  io: Io,
  run: RunResponse,
  { wait }: { readonly wait?: boolean },
): Promise<void> => {
  printResult(io, { run }, `Run ${run.id} is now ${run.state}.\n`)
  if (!shouldFollow(io, { wait })) return
  await followPlan(io, { id: run.id, plan: await fetchPlan(io, run.forecast) })
}

/** `drover resume RUN` */
export const resume: CliCommand = (command, io) => {
  command
    .description('continue a paused run')
    .argument('<run>', 'ID of the run', runArgument)
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .addHelpText('after', '\nExample: drover resume run-abcdefghijklmnop')
    .action(async (id: string, options: { wait?: boolean }) =>
      reportAndFollow(io, await io.client().call('run.resume', { params: { id } }), options),
    )
}

/** `drover retry RUN [--force-drain HOST] [--skip-wait]` */
export const retry: CliCommand = (command, io) => {
  command
    .description('continue a run that needs attention, has failed or was cancelled')
    .argument('<run>', 'ID of the run', runArgument)
    .option(
      '--force-drain <host>',
      "delete the pods of a host that can't be drained, ignoring their PodDisruptionBudgets; the run lists them",
      nameArgument,
    )
    .option(
      '--skip-wait',
      'go on without the workloads, or else the Longhorn volumes, that the run waits for',
    )
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)
    .addHelpText('after', '\nExample: drover retry run-abcdefghijklmnop --wait')
    .action(async (id: string, options: { forceDrain?: string; skipWait?: boolean; wait?: boolean }) => {
      const { forceDrain, skipWait } = options
      const query = {
        ...(forceDrain === undefined ? {} : { forceDrain }),
        ...(skipWait === true ? { skipWait: 'true' as const } : {}),
      }
      await reportAndFollow(io, await io.client().call('run.retry', { params: { id }, query }), options)
    })
}
