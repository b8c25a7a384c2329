import { setTimeout as pause } from 'node:timers/promises'
import type { ToAgentBody, ToCoordinatorBody } from '@drover/protocol'
import { type DialResult, createTcpDialer } from '@drover/protocol/node'
import pMap from 'p-map'

type Target = ToAgentBody<'probe'>['targets'][number]
type Result = ToCoordinatorBody<'probed'>['results'][number]

/**
 * The timeout of one attempt and the pause between attempts (ms), the max number of timed-out attempts, and
 * the number of targets dialled in parallel.
 */
const PROBE_LIMITS = { tryMs: 2_000, pauseMs: 50, timeouts: 3, concurrency: 32 } as const

const RANKS: Readonly<Record<Result['outcome'], number>> = { open: 0, refused: 1, unreachable: 2, timeout: 3 }

/**
 * Probing stops at a connect time below this, because a faster result would change nothing. Each further
 * connection to port 22 would make sshd fork and log.
 */
const FAST_ENOUGH_US = 1_000

const isFastEnough = ({ connectUs }: DialResult): boolean => (connectUs ?? Infinity) < FAST_ENOUGH_US

const probeOne = async (target: Target, { from, tries }: ToAgentBody<'probe'>): Promise<Result> => {
  const dial = createTcpDialer({ from, withinMs: PROBE_LIMITS.tryMs })
  const done: DialResult[] = []
  while (
    done.length < tries &&
    !done.some(isFastEnough) &&
    done.filter(({ outcome }) => outcome === 'timeout').length < PROBE_LIMITS.timeouts
  ) {
    // A busy host slows down individual attempts. With pauses between them, one attempt is likely to find the
    // host idle.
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

/**
 * Opens up to `tries` consecutive TCP connections to each target, several targets in parallel. No data is
 * sent.
 */
export const probeTcpTargets = async (
  request: ToAgentBody<'probe'>,
): Promise<ToCoordinatorBody<'probed'>> => ({
  id: request.id,
  results: await pMap(request.targets, (target) => probeOne(target, request), {
    concurrency: PROBE_LIMITS.concurrency,
  }),
})
