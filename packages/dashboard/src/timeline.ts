import type { RunResponse } from '@drover/protocol'
import { isStepUnsuccessful, compareNames, formatMessage } from '@drover/protocol/summary'

/** One bar on a host's timeline: a step that ran on the host, or a period of waiting. */
type TimelineBar = {
  readonly id: string
  readonly text: string
  /** The label, split into segments. The bar shows as many segments as fit. */
  readonly label: readonly string[]
  readonly from: number
  readonly to: number
  readonly is: 'now' | 'done' | 'failed' | 'wait'
}

/** One row of the timeline: the steps that one host ran while a plan was executed. */
type TimelineLane = { readonly host: string; readonly bars: readonly TimelineBar[] }

/**
 * The maximum number of hosts on the timeline. Busy hosts are chosen first, then the hosts that ran the most
 * steps.
 */
const MAX_LANES = 12

const activityScore = ({ bars }: TimelineLane): number =>
  bars.length + (bars.some(({ is }) => is !== 'done') ? 1_000 : 0)

/** Appends a bar for what the host is waiting for now. Earlier waits aren't recorded, so they get no bar. */
const withWait = (lane: TimelineLane, waits: RunResponse['waits'], now: number): TimelineLane => {
  const wait = waits.find(({ on }) => on.includes(lane.host))
  const last = lane.bars.at(-1)
  if (wait === undefined || last === undefined || last.is === 'now') return lane
  const from = Math.max(wait.since ?? 0, last.to)
  const text = formatMessage(wait.reason)
  return { ...lane, bars: [...lane.bars, { id: wait.key, text, label: [text], from, to: now, is: 'wait' }] }
}

/** Builds the per-host timeline of a run, up to `now`. */
export const buildTimeline = (
  { orders, waits }: Pick<RunResponse, 'orders' | 'waits'>,
  now: number,
): readonly TimelineLane[] =>
  [...Map.groupBy(orders, ({ host }) => host)]
    .map(([host, own]) => ({
      host,
      bars: own.map(({ id, kind, does, createdAt, endedAt, state }): TimelineBar => ({
        id,
        text: formatMessage(does),
        label: kind.replace('k3s.', '').replace('.', '. ').split('.'),
        from: createdAt,
        to: endedAt ?? Math.max(now, createdAt),
        is: isStepUnsuccessful({ state }) ? 'failed' : endedAt === null ? 'now' : 'done',
      })),
    }))
    .map((lane) => withWait(lane, waits, now))
    .toSorted((a, b) => activityScore(b) - activityScore(a))
    .slice(0, MAX_LANES)
    .toSorted((a, b) => compareNames(a.host, b.host))
