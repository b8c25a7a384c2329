import type { RunShown } from '@drover/protocol'
import { isUnsuccessful, byName, render } from '@drover/protocol/say'

/** A step on a lane, from and to a moment. */
export type Bar = {
  readonly id: string
  readonly text: string
  /** What stands on it, in parts: it shows as many as fit. */
  readonly label: readonly string[]
  readonly from: number
  readonly to: number
  readonly is: 'now' | 'done' | 'failed' | 'wait'
}

/** What one host did in a run. */
export type Lane = { readonly host: string; readonly bars: readonly Bar[] }

/** So many lanes are drawn: the hosts that are at work, then those that had most to do. */
const MOST = 12

const busyness = ({ bars }: Lane): number => bars.length + (bars.some(({ is }) => is !== 'done') ? 1_000 : 0)

/** Only what is waited for now is known. */
const withWait = (lane: Lane, waits: RunShown['waits'], now: number): Lane => {
  const [wait, last] = [waits.find(({ on }) => on.includes(lane.host)), lane.bars.at(-1)]
  if (wait === undefined || last === undefined || last.is === 'now') return lane
  const from = Math.max(wait.since ?? 0, last.to)
  const text = render(wait.reason)
  return { ...lane, bars: [...lane.bars, { id: wait.key, text, label: [text], from, to: now, is: 'wait' }] }
}

/** The hosts of a run by the clock, up to a moment. */
export const lanes = ({ orders, waits }: Pick<RunShown, 'orders' | 'waits'>, now: number): readonly Lane[] =>
  [...Map.groupBy(orders, ({ host }) => host)]
    .map(([host, own]) => ({
      host,
      bars: own.map(({ id, kind, does, createdAt, endedAt, state }): Bar => ({
        id,
        text: render(does),
        label: kind.replace('k3s.', '').replace('.', '. ').split('.'),
        from: createdAt,
        to: endedAt ?? Math.max(now, createdAt),
        is: isUnsuccessful({ state }) ? 'failed' : endedAt === null ? 'now' : 'done',
      })),
    }))
    .map((lane) => withWait(lane, waits, now))
    .toSorted((a, b) => busyness(b) - busyness(a))
    .slice(0, MOST)
    .toSorted((a, b) => byName(a.host, b.host))
