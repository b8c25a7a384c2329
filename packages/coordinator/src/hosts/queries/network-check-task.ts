import { addAbortListener } from 'node:events'
import type { Context, QueryDeps } from '../../fleet/context.ts'
import { checkNetwork } from './check-network.ts'
import type { ClusterRow } from '../../store/clusters.ts'

/**
 * Delays before the next network check. Pod network routes need a moment after a run, and a fault is
 * rechecked soon so that `drover status` stops showing it once fixed. A healthy network is rechecked hourly,
 * because it can change outside Drover.
 */
const CHECK_DELAY_MS = { run: 20_000, fault: 60_000, well: 3_600_000 } as const

/**
 * Whether a cluster's network paths should be probed now. Never during a run, because runs open and close
 * ports.
 */
export const isNetworkCheckDue = (
  { state, now }: Pick<Context, 'state' | 'now'>,
  { name }: ClusterRow,
): boolean => {
  const endedAt = state.runs.get(name)?.endedAt ?? null
  if (endedAt === null || now() - endedAt < CHECK_DELAY_MS.run) return false
  const last = state.networkChecks.get(name)
  if (last === undefined || last.at < endedAt) return true
  return (
    now() - last.at >=
    (last.findings.some(({ level }) => level !== 'note') ? CHECK_DELAY_MS.fault : CHECK_DELAY_MS.well)
  )
}

/**
 * Probes a cluster's network paths. The check is read-only and may wait long for hosts, so shutdown doesn't
 * wait for it.
 */
export const checkNetworkUntilAborted = (
  context: QueryDeps,
  cluster: ClusterRow,
  signal: AbortSignal,
): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const listener = addAbortListener(signal, resolve)
    checkNetwork(context, cluster)
      .finally(() => listener[Symbol.dispose]())
      .then(resolve, reject)
  })
