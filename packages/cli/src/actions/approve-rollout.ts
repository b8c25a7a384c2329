import type { RolloutPlan } from '@drover/protocol/rollouts'
import { pluralize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { followRollout } from '../follow/follow-rollout.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { renderRolloutPlan } from '../render/runs/rollout-plan.ts'
import type { ApprovalOptions } from './execute-plan.ts'
import { throwIfEditIsUndone } from './undone-edits.ts'
import { isYes } from '../input/confirm.ts'
import { shouldFollow } from '../input/shared-options.ts'

/** Prints a rollout's summary, with `result` for `-o json`. Throws if it has errors. */
export const showRolloutPlan = (
  io: Io,
  plan: RolloutPlan,
  result: object = { plan, rollout: null },
): void => {
  io.out(renderRolloutPlan(plan, io.columns))
  printResult(io, result)
  if (plan.errors.length > 0)
    throw new CliError(3, `the rollout has ${pluralize(plan.errors.length, 'error')}; nothing was changed`, {
      remedy: 'Fix them, then plan again.',
    })
}

/**
 * Approves a rollout, sending the hash of the summary that the user saw. With `follow`, prints the rollout's
 * progress until it ends.
 */
export const approveRollout = async (io: Io, plan: RolloutPlan, follow: boolean): Promise<void> => {
  const { id, hash } = plan
  const rollout = await io.client().call('rollout.approve', { params: { id }, body: { hash } })
  io.out(`Approved. The coordinator runs the rollout; follow it with: drover rollout status ${id} --wait\n`)
  printResult(io, { plan, rollout })
  if (follow) await followRollout(io, id, { plan })
}

const confirmRollout = async (io: Io, { id }: RolloutPlan): Promise<void> => {
  const answer = await io.ask('\nApprove this rollout? [y/N] ')
  if (isYes(answer)) return
  if (answer === null && !io.isTerminal)
    throw new CliError(3, `rollout ${id} is waiting for approval`, {
      remedy: `Approve it with: drover rollout approve ${id}`,
    })
  await io.client().call('rollout.cancel', { params: { id } })
  throw new CliError(3, `rollout ${id} is discarded; nothing was changed`, {
    remedy: 'To apply it after all, run the command again and answer y.',
  })
}

/**
 * Prints a rollout's summary, prompts for approval and follows the rollout. A rollout without changes is only
 * printed.
 */
export const executeRollout = async (io: Io, plan: RolloutPlan, options: ApprovalOptions): Promise<void> => {
  showRolloutPlan(io, plan)
  if (plan.quiet) return
  if (options.yes === true) throwIfEditIsUndone(plan.warnings, `drover rollout approve ${plan.id}`)
  else await confirmRollout(io, plan)
  await approveRollout(io, plan, shouldFollow(io, options))
}
