import type { PlanResponse } from '@drover/protocol'
import type { Command } from 'commander'
import { CliError } from '../cli-error.ts'
import { type Following, followRun, VERBOSE_OPTION } from '../follow/follow-run.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { confirmByTypingName, isYes, type NameConfirmation } from '../input/confirm.ts'
import { type GivenBinary, hasFatalFinding } from '../render/runs/plan-notes.ts'
import { renderPlanDetails } from '../render/runs/plan-details.ts'
import { renderPlanSummary } from '../render/runs/plan-summary.ts'
import { describePendingPlan } from '../render/runs/run.ts'
import { shouldFollow, WAIT_OPTION, YES_OPTION } from '../input/shared-options.ts'
import { sanitizeLines } from '../sanitize-text.ts'
import { followRecovery, renderClaimResults } from './follow-recovery.ts'
import { throwIfIncomplete } from './left-out.ts'
import { throwIfEditIsUndone } from './undone-edits.ts'
import { askForConsent, type ConsentOptions, requireConsentToEmptyClaims } from './recovery-consent.ts'

/** Controls how much of a plan or run is printed. `steps` lists each step of each host separately. */
export type PlanDetailOptions = {
  readonly steps?: boolean | undefined
  /** The k3s binaries that the command was given, so that the plan can name them. */
  readonly binaries?: readonly GivenBinary[]
}

/** The `--steps` flag, shared by all commands that print a plan or run. */
export const STEPS_OPTION = [
  '--steps',
  'show each step of each host, with every reason, file, diff, unit, rule and wait',
] as const

const renderClaimOutcomes = ({ recovery, claimResults, quiet }: PlanResponse): string => {
  if (claimResults !== undefined) return renderClaimResults(claimResults)
  const lines = recovery === undefined || quiet ? [] : recovery.text
  return lines.length === 0 ? '' : sanitizeLines(['', 'Volumes:', ...lines.map((line) => `  ${line}`)])
}

/** Renders a plan for a terminal of the given width. With `columns` 0 (no terminal), lines aren't wrapped. */
export const renderPlan = (
  plan: PlanResponse,
  { columns, steps = false, binaries }: PlanDetailOptions & { readonly columns: number },
): string =>
  `${steps ? renderPlanDetails(plan, columns) : renderPlanSummary(plan, columns, binaries)}${renderClaimOutcomes(plan)}`

export const printPlan = (io: Io, plan: PlanResponse, detail: PlanDetailOptions = {}): void =>
  io.out(renderPlan(plan, { columns: io.columns, ...detail }))

/**
 * Options for approving a plan. `yes` skips the prompt. `wait` follows the run to its end even without a
 * terminal.
 */
export type ApprovalOptions = PlanDetailOptions &
  ConsentOptions &
  Pick<Following, 'onProgress'> & { readonly wait?: boolean; readonly onApproved?: () => Promise<void> }

/** Adds the flags of `ApprovalOptions`, and `--verbose`. */
export const addApprovalOptions = (command: Command): Command =>
  command
    .option(...STEPS_OPTION)
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .option(...VERBOSE_OPTION)

/** Throws if the plan has a fatal finding. */
export const throwOnPlanErrors = (plan: PlanResponse): void => {
  if (hasFatalFinding(plan))
    throw new CliError(3, 'the plan has errors; nothing was changed', {
      remedy: 'Fix them, then plan again.',
    })
}

/**
 * Prints a plan that the command may go on to approve. Until the plan is approved, `run` is null in the JSON
 * result.
 */
export const showPlan = (io: Io, plan: PlanResponse, detail: PlanDetailOptions = {}): void => {
  printPlan(io, plan, detail)
  printResult(io, { plan, run: null })
}

/** This changes no host, so nobody is asked. A script changes nothing without `--yes`. */
const saveText = async (
  io: Io,
  { id, changesText }: PlanResponse,
  { yes }: ApprovalOptions,
): Promise<void> => {
  if (changesText !== true || (yes !== true && !io.isTerminal)) return
  await io.client().call('forecast.save-text', { params: { id } })
  io.out("Saved the spec's comments and layout.\n")
}

/** Prints a plan, prompts for approval and follows the resulting run. A quiet plan starts no run. */
export const executePlan = async (io: Io, plan: PlanResponse, options: ApprovalOptions): Promise<void> => {
  showPlan(io, plan, options)
  throwOnPlanErrors(plan)
  if (plan.quiet) {
    throwIfIncomplete(plan)
    return saveText(io, plan, options)
  }
  if (options.yes === true)
    throwIfEditIsUndone(
      plan.findings.map(({ said }) => said),
      `drover approve ${plan.id}`,
    )
  else await confirmPlan(io, plan)
  await approvePlan(io, plan, options)
}

/**
 * Approves a plan, and on a terminal or with `wait` follows its run to the end. Sends the hash of the plan
 * that the user saw, so that a changed plan is rejected.
 */
export const approvePlan = async (io: Io, plan: PlanResponse, options: ApprovalOptions): Promise<void> => {
  const { id, hash, cluster, recovery } = plan
  await requireConsentToEmptyClaims(io, plan, options)
  const consent = recovery && (await askForConsent(io, { cluster, recovery }, options))
  const run = await io.client().call('forecast.approve', { params: { id }, body: { hash, ...consent } })
  io.out(`Approved. Run ${run.id} has started; follow it with: drover status ${cluster} --watch\n`)
  printResult(io, { plan, run })
  await options.onApproved?.()
  if (shouldFollow(io, options)) await followPlan(io, { id: run.id, plan, onProgress: options.onProgress })
  throwIfIncomplete(plan)
}

/** These steps start Nodes, or may roll k3s's packaged components. */
const STARTS_PODS: readonly string[] = ['k3s.start', 'manifests.set']

/**
 * Follows a run until the user can go on: one that starts pods until the cluster is ready, and a recovery
 * until each claim has its outcome.
 */
export const followPlan = async (io: Io, following: Following): Promise<void> => {
  const { id, plan } = following
  if (plan.recovery !== undefined) return followRecovery(io, plan.cluster, id)
  const startsPods = plan.phases.some(({ lines }) => lines.some(({ kind }) => STARTS_PODS.includes(kind)))
  await followRun(io, { ...following, awaitsReadiness: startsPods && io.hasMoreToDo !== true })
}

/**
 * Discards a plan that the user didn't confirm, and returns true. Without an answer and without a terminal,
 * returns false and keeps the plan, so that someone can approve it by its ID.
 */
const discardIfDeclined = async (io: Io, { id }: PlanResponse, answer: string | null): Promise<boolean> => {
  if (answer === null && !io.isTerminal) return false
  await io.client().call('forecast.discard', { params: { id } })
  return true
}

/** Throws unless the user confirms a plan by typing a name. */
export const confirmPlanByName = (io: Io, plan: PlanResponse, name: NameConfirmation): Promise<string> =>
  confirmByTypingName(io, name).catch(async (error: unknown) => {
    if (!(await discardIfDeclined(io, plan, name.given ?? null))) io.err(`${describePendingPlan(plan.id)}\n`)
    throw error
  })

/** Throws unless the user approves. */
const confirmPlan = async (io: Io, plan: PlanResponse): Promise<void> => {
  const { id } = plan
  const answer = await io.ask('\nApprove this plan? [y/N] ')
  if (isYes(answer)) return
  if (!(await discardIfDeclined(io, plan, answer)))
    throw new CliError(3, `plan ${id} is waiting for approval`, {
      remedy: `Approve it with: drover approve ${id}`,
    })
  throw new CliError(3, `plan ${id} is discarded; nothing was changed`, {
    remedy: 'To apply it after all, run the command again and answer y.',
  })
}
