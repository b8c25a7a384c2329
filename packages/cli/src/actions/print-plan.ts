import type { PlanResponse } from '@drover/protocol'
import type { Io } from '../io.ts'
import { renderPlanDetails } from '../render/runs/plan-details.ts'
import { renderPlanSummary } from '../render/runs/plan-summary.ts'

/** Controls how much of a plan or run is printed. `steps` lists each step of each host separately. */
export type PlanDetailOptions = { readonly steps?: boolean | undefined }

/** The `--steps` flag, shared by all commands that print a plan or run. */
export const STEPS_OPTION = [
  '--steps',
  'show each step of each host, with every reason, file, diff, unit, rule and wait',
] as const

/** Renders a plan for a terminal of the given width. With `columns` 0 (no terminal), lines aren't wrapped. */
export const renderPlan = (
  plan: PlanResponse,
  { columns, steps = false }: PlanDetailOptions & { readonly columns: number },
): string => (steps ? renderPlanDetails : renderPlanSummary)(plan, columns)

export const printPlan = (io: Io, plan: PlanResponse, detail: PlanDetailOptions = {}): void =>
  io.out(renderPlan(plan, { columns: io.columns, ...detail }))
