import type { Command } from 'commander'
import { formatMessage, type PlanId } from '@drover/protocol'
import type { RolloutResponse } from '@drover/protocol/rollouts'
import { formatNameList } from '@drover/protocol/summary'
import { approveRollout, showRolloutPlan } from '../actions/approve-rollout.ts'
import { type PlanDetailOptions, renderPlan, STEPS_OPTION } from '../actions/execute-plan.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { followRollout, throwIfHalted } from '../follow/follow-rollout.ts'
import { nameArgument } from '../input/arguments.ts'
import { parseRolloutId, splitNames } from '../input/rollout-options.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { renderRollout } from '../render/resources/rollouts.ts'
import { LISTS } from '../lists/index.ts'
import { listCommand } from '../lists/print-list.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { fetchPlan } from '../queries/resources.ts'
import { shouldFollow, WAIT_OPTION } from '../input/shared-options.ts'

type WaitOption = { readonly wait?: true }

const subcommand = (group: Command, name: string, example: string): Command =>
  group
    .command(name)
    .argument(name === 'status' ? '[rollout]' : '<rollout>', 'ID of the rollout', parseRolloutId)
    .addHelpText('after', `\nExample: ${example}`)

const newestRolloutId = async (io: Io): Promise<string> => {
  const [newest] = await io.client().call('rollout.list')
  if (newest !== undefined) return newest.id
  throw new CliError(1, 'there are no rollouts yet', { remedy: 'To start one: drover apply -f DIR' })
}

const printStatus = async (
  io: Io,
  given: string | undefined,
  options: WaitOption & { all?: true },
): Promise<void> => {
  const id = given ?? (await newestRolloutId(io))
  if (options.wait === true) {
    await followRollout(io, id)
    return
  }
  const rollout = await io.client().call('rollout.read', { params: { id } })
  printResult(io, { rollout }, renderRollout(rollout, { now: io.now(), all: options.all === true }))
  throwIfHalted(rollout)
}

const planIdOf = ({ id, items }: RolloutResponse, cluster: string): PlanId => {
  const plan = items.find(({ name }) => name === cluster)?.plan ?? null
  if (plan !== null) return plan
  throw new CliError(1, `rollout ${id} has no plan for a cluster called ${cluster}`, {
    remedy: `To see its clusters: drover rollout status ${id} --all`,
  })
}

const addPlanCommands = (group: Command, io: Io): void => {
  subcommand(group, 'plan', 'drover rollout plan ro-abcdefghijklmnop edge-1')
    .description("show the summary of a rollout of specs, or one cluster's plan")
    .argument('[cluster]', 'name of the cluster', nameArgument)
    .option(...STEPS_OPTION)
    .action(async (id: string, cluster: string | undefined, { steps }: PlanDetailOptions) => {
      const client = io.client()
      const params = { id }
      if (cluster === undefined) {
        const summary = await client.call('rollout.plan', { params })
        return showRolloutPlan(io, summary, summary)
      }
      const planId = planIdOf(await client.call('rollout.read', { params }), cluster)
      const plan = await fetchPlan(io, planId)
      printResult(io, plan, renderPlan(plan, { columns: io.columns, steps }))
    })
  subcommand(group, 'approve', 'drover rollout approve ro-abcdefghijklmnop --wait')
    .description('start a rollout that drover plan -f DIR has planned')
    .option(...WAIT_OPTION)
    .action(async (id: string, options: WaitOption) => {
      const plan = await io.client().call('rollout.plan', { params: { id } })
      if (plan.state === 'planned') showRolloutPlan(io, plan)
      await approveRollout(io, plan, shouldFollow(io, options))
    })
}

/** Prints the rollout's new state, and names the clusters whose changes have started and will still finish. */
const reportHalt = (io: Io, rollout: RolloutResponse): void => {
  const { id, state, items } = rollout
  const busy = items.filter((item) => item.state === 'running').map(({ name }) => name)
  const lines = [
    `Rollout ${id} is now ${state}.`,
    ...(busy.length === 0 ? [] : [`Changes that have started will finish: ${formatNameList(busy)}.`]),
    ...(state === 'cancelled' ? [] : [`Continue it with: drover rollout resume ${id}`]),
  ]
  printResult(io, { rollout }, `${lines.join('\n')}\n`)
}

const addControlCommands = (group: Command, io: Io): void => {
  subcommand(group, 'pause', 'drover rollout pause ro-abcdefghijklmnop')
    .description('start no more clusters until the rollout is resumed')
    .action(async (id: string) => reportHalt(io, await io.client().call('rollout.pause', { params: { id } })))
  subcommand(group, 'resume', 'drover rollout resume ro-abcdefghijklmnop --skip edge-7')
    .description('continue a paused or stopped rollout, and try its failed clusters again')
    .option('--skip <clusters>', 'go on without these clusters, as in a,b', splitNames)
    .option(...WAIT_OPTION)
    .action(async (id: string, { skip = [], wait }: WaitOption & { readonly skip?: string[] }) => {
      const rollout = await io.client().call('rollout.resume', { params: { id }, body: { skip } })
      const text = `Rollout ${id} is now ${rollout.state}; follow it with: drover rollout status ${id} --wait\n`
      printResult(io, { rollout }, text)
      if (shouldFollow(io, { wait })) await followRollout(io, id)
    })
  subcommand(group, 'skip', 'drover rollout skip ro-abcdefghijklmnop edge-7')
    .description('take clusters out of a rollout')
    .argument('<cluster...>', 'names of the clusters')
    .action(async (id: string, given: readonly string[]) => {
      const names = splitNames(given.join(','))
      const rollout = await io.client().call('rollout.skip', { params: { id }, body: { names } })
      const lines = rollout.items
        .filter(({ name }) => names.includes(name))
        .map(
          ({ name, state, message }) =>
            `${name}: ${message === null ? `already ${state}` : formatMessage(message)}`,
        )
      const isHalted = rollout.state === 'paused' || rollout.state === 'stopped'
      const next = isHalted ? [`To continue the rollout: drover rollout resume ${id}`] : []
      printResult(io, { rollout }, sanitizeLines([...lines, ...next]))
    })
  subcommand(group, 'cancel', 'drover rollout cancel ro-abcdefghijklmnop')
    .description('end a rollout; changed clusters keep their change')
    .action(async (id: string) =>
      reportHalt(io, await io.client().call('rollout.cancel', { params: { id } })),
    )
}

/** `drover rollout list|status|plan|approve|pause|resume|skip|cancel` */
export const rollout: CliCommand = (group, io) => {
  group
    .description('follow and control a change to many clusters')
    .addHelpText('after', '\nExample: drover rollout status')
  listCommand(LISTS.rollouts)(group.command('list').description('list the rollouts'), io)
  subcommand(group, 'status', 'drover rollout status ro-abcdefghijklmnop --wait')
    .description(
      'show a rollout, by default the newest; exits with 1 if it has stopped, and 3 if it is paused',
    )
    .option('--all', 'show each cluster on its own line')
    .option('--wait', 'follow the rollout until it ends or stops')
    .action((id: string | undefined, options: WaitOption) => printStatus(io, id, options))
  addPlanCommands(group, io)
  addControlCommands(group, io)
}
