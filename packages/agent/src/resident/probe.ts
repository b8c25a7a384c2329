import { setTimeout as pause } from 'node:timers/promises'
import type { ForAgent, FromAgent } from '@drover/protocol'
import { type Dialled, makeDial } from '@drover/protocol/node'
import { someAtATime } from './some-at-a-time.ts'

type Target = ForAgent<'probe'>['targets'][number]
type Result = FromAgent<'probed'>['results'][number]

/**
 * The timeout of one attempt and the pause between attempts (ms), the max number of timed-out attempts, and
 * the number of targets dialled in parallel.
 */
export const PROBE_LIMITS = { tryMs: 2_000, pauseMs: 50, timeouts: 3, atOnce: 32 } as const

const RANKS: Readonly<Record<Result['outcome'], number>> = { open: 0, refused: 1, unreachable: 2, timeout: 3 }

const probeOne = async (target: Target, { from, tries }: ForAgent<'probe'>): Promise<Result> => {
  const dial = makeDial({ from, withinMs: PROBE_LIMITS.tryMs })
  const done: Dialled[] = []
  while (
    done.length < tries &&
    done.filter(({ outcome }) => outcome === 'timeout').length < PROBE_LIMITS.timeouts
  ) {
    // A busy host slows down individual attempts. Spacing several out makes it likely that one finds it idle.
    if (done.length > 0) await pause(PROBE_LIMITS.pauseMs)
    done.push(await dial(target))
  }
  const [best] = done.toSorted((a, b) => RANKS[a.outcome] - RANKS[b.outcome])
  const times = done.flatMap(({ connectUs }) => connectUs ?? [])
  return {
    ...target,
    outcome: best?.outcome ?? 'timeout',
    connectUs: times.length === 0 ? null : Math.min(...times),
  }
}

/** Opens `tries` consecutive TCP connections to each target, several targets in parallel. No data is sent. */
export const probe = async (asked: ForAgent<'probe'>): Promise<FromAgent<'probed'>> => ({
  id: asked.id,
  results: await someAtATime(asked.targets, PROBE_LIMITS.atOnce, (target) => probeOne(target, asked)),
})
