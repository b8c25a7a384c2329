import type { PlanResponse } from '@drover/protocol'
import type { Io } from '../io.ts'
import type { GivenBinary } from '../render/runs/binary-sources.ts'
import { renderPlanDetails } from '../render/runs/plan-details.ts'
import { renderPlanSummary } from '../render/runs/plan-summary.ts'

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

/** Renders a plan for a terminal of the given width. With `columns` 0 (no terminal), lines aren't wrapped. */
export const renderPlan = (
  plan: PlanResponse,
  { columns, steps = false, binaries }: PlanDetailOptions & { readonly columns: number },
): string => (steps ? renderPlanDetails(plan, columns) : renderPlanSummary(plan, columns, binaries))

export const printPlan = (io: Io, plan: PlanResponse, detail: PlanDetailOptions = {}): void =>
  io.out(renderPlan(plan, { columns: io.columns, ...detail }))
