import { addAbortListener } from 'node:events'
import type { Context } from './context.ts'
import { checkNetwork } from './intake/check-network.ts'
import type { ClusterRow } from './store/clusters.ts'

/**
 * In ms. Routes of the pod network take a moment after a run; what was wrong is soon looked at again, so that
 * `drover status` stops naming it; and the rest now and then, since others change networks too.
 */
const AFTER = { run: 20_000, fault: 60_000, well: 3_600_000 } as const

/** True where the paths of a cluster are to be probed now. Not during a run: that opens and closes ports. */
export const isCheckDue = ({ world, now }: Pick<Context, 'world' | 'now'>, { name }: ClusterRow): boolean => {
  const endedAt = world.runs.get(name)?.endedAt ?? null
  if (endedAt === null || now() - endedAt < AFTER.run) return false
  const last = world.networkChecks.get(name)
  if (last === undefined || last.at < endedAt) return true
  return now() - last.at >= (last.findings.some(({ level }) => level !== 'note') ? AFTER.fault : AFTER.well)
}

/** Probes a cluster's paths. A check only reads and may wait long for hosts, so a stop doesn't wait for it. */
export const checkNetworkUntil = (
  context: Context,
  cluster: ClusterRow,
  signal: AbortSignal,
): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const listener = addAbortListener(signal, resolve)
    checkNetwork(context, cluster)
      .finally(() => listener[Symbol.dispose]())
      .then(resolve, reject)
  })
