import { type Command, InvalidArgumentError } from 'commander'
import { NameSchema } from '@drover/protocol'
import {
  DEFAULT_STRATEGY,
  MAX_ROLLOUT_ITEMS,
  MAX_WAVE_WAIT_SECONDS,
  RolloutIdSchema,
  type RolloutStrategy,
  RolloutStrategySchema,
  withDefaultStrategy,
} from '@drover/protocol/rollouts'
import { CliError } from '../cli-error.ts'

/** The parsed values of `addRolloutOptions`. `waveWait` is in seconds. */
export type RolloutOptions = {
  readonly canary?: RolloutStrategy['canary']
  readonly waveSize?: RolloutStrategy['waveSize']
  readonly waveWait?: number
}

const SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 }

export const splitNames = (text: string): string[] => [
  ...new Set(
    text
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== ''),
  ),
]

const parseCanary = (text: string): RolloutStrategy['canary'] => {
  const names = splitNames(text)
  const parsed = RolloutStrategySchema.shape.canary.safeParse(/^\d+$/.test(text) ? Number(text) : names)
  if (parsed.success && names.every((name) => NameSchema.safeParse(name).success)) return parsed.data
  throw new InvalidArgumentError('Give a number, or up to 100 cluster names with commas between them.')
}

const parseWaveSize = (text: string): RolloutStrategy['waveSize'] => {
  const parsed = RolloutStrategySchema.shape.waveSize.safeParse(/^\d+$/.test(text) ? Number(text) : text)
  if (parsed.success) return parsed.data
  throw new InvalidArgumentError(
    `Give a number from 1 to ${String(MAX_ROLLOUT_ITEMS)}, or a share such as 25%.`,
  )
}

const parseWaveWait = (text: string): number => {
  const [, digits, unit = 's'] = /^(\d+)([smhd])$/.exec(text === '0' ? '0s' : text) ?? []
  const seconds = Number(digits) * (SECONDS[unit] ?? 1)
  if (seconds <= MAX_WAVE_WAIT_SECONDS) return seconds
  throw new InvalidArgumentError('Give a time of up to 7d, such as 30s, 10m or 2h.')
}

/** Adds `--canary`, `--wave-size` and `--wave-wait` to a command. */
export const addRolloutOptions = (command: Command): Command =>
  command
    .option(
      '--canary <count-or-names>',
      `how many clusters go first, or which, as in a,b (default: ${String(DEFAULT_STRATEGY.canary)})`,
      parseCanary,
    )
    .option(
      '--wave-size <size>',
      `clusters per wave: a number or a share (default: ${DEFAULT_STRATEGY.waveSize})`,
      parseWaveSize,
    )
    .option(
      '--wave-wait <time>',
      `how long a wave must stay healthy before the next (default: ${String(DEFAULT_STRATEGY.waveWaitSeconds / 60)}m)`,
      parseWaveWait,
    )

export const hasRolloutOptions = ({ canary, waveSize, waveWait }: RolloutOptions): boolean =>
  [canary, waveSize, waveWait].some((value) => value !== undefined)

export const strategyOf = ({ canary, waveSize, waveWait }: RolloutOptions): RolloutStrategy =>
  withDefaultStrategy({ canary, waveSize, waveWaitSeconds: waveWait })

export const parseRolloutId = (text: string): string => {
  if (RolloutIdSchema.safeParse(text).success) return text
  throw new CliError(2, `${JSON.stringify(text)} isn't the ID of a rollout (ro-…)`, {
    remedy: 'List them with drover get rollouts',
  })
}
