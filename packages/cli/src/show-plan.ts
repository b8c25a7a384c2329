import type { ForecastShown } from '@drover/protocol'
import type { Io } from './io.ts'
import { forecastSteps } from './render/forecast-steps.ts'
import { forecastText } from './render/forecast.ts'

/** Controls how much of a plan or run is printed. `steps` lists each step of each host separately. */
export type PlanDetail = { readonly steps?: boolean | undefined }

/** The `--steps` flag, shared by all commands that print a plan or run. */
export const STEPS_OPTION = [
  '--steps',
  'show each step of each host, with every reason, file, unit, rule and wait',
] as const

/** Renders a plan for a terminal of the given width. With `columns` 0 (no terminal), lines aren't wrapped. */
export const planText = (
  forecast: ForecastShown,
  { columns, steps = false }: PlanDetail & { readonly columns: number },
): string => (steps ? forecastSteps : forecastText)(forecast, columns)

export const showPlan = (io: Io, forecast: ForecastShown, detail: PlanDetail = {}): void =>
  io.out(planText(forecast, { columns: io.columns, ...detail }))
