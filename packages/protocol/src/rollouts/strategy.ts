import * as z from 'zod'
import { NameSchema } from '../base/ids.ts'

/** The maximum number of items in one rollout. */
export const MAX_ROLLOUT_ITEMS = 10_000
/** The longest waiting time after a wave: a week. */
export const MAX_WAVE_WAIT_SECONDS = 604_800

const count = z.int().min(0).max(MAX_ROLLOUT_ITEMS)

const fields = {
  canary: z
    .union([count, z.array(NameSchema).min(1).max(100)])
    .describe('how many clusters go first, or their names; 0: no canary'),
  waveSize: z
    .union([count.min(1), z.string().regex(/^(?:100|[1-9]\d?)%$/)])
    .describe('clusters per wave: a number, or a share such as 25%'),
  waveWaitSeconds: z
    .int()
    .min(0)
    .max(MAX_WAVE_WAIT_SECONDS)
    .describe('how long a wave must stay healthy before the next one starts'),
}

/** The order and pace of a rollout. */
export const RolloutStrategySchema = z.strictObject(fields).meta({ id: 'RolloutStrategy' })
export type RolloutStrategy = z.infer<typeof RolloutStrategySchema>

/** A strategy in a request. Omitted fields get their value from `DEFAULT_STRATEGY`. */
export const StrategyRequestSchema = z.strictObject(fields).partial()
export type StrategyRequest = z.infer<typeof StrategyRequestSchema>

export const DEFAULT_STRATEGY = {
  canary: 1,
  waveSize: '25%',
  waveWaitSeconds: 120,
} as const satisfies RolloutStrategy

export const withDefaultStrategy = ({
  canary = DEFAULT_STRATEGY.canary,
  waveSize = DEFAULT_STRATEGY.waveSize,
  waveWaitSeconds = DEFAULT_STRATEGY.waveWaitSeconds,
}: StrategyRequest = {}): RolloutStrategy => ({ canary, waveSize, waveWaitSeconds })

/** Returns the number of items in each wave of a rollout that changes `total` items. */
export const waveSizeOf = ({ waveSize }: Pick<RolloutStrategy, 'waveSize'>, total: number): number =>
  typeof waveSize === 'number'
    ? waveSize
    : Math.max(1, Math.ceil((total * Number(waveSize.slice(0, -1))) / 100))
