import type { Context } from './context.ts'
import { checkNetwork } from './intake/check-network.ts'
import { repeat } from './repeat.ts'
import type { ClusterRow } from './store/clusters.ts'

/**
 * In ms. Routes of the pod network take a moment after a run; what was wrong is soon looked at again, so that
 * `drover status` stops naming it; and the rest now and then, since others change networks too.
 */
const AFTER = { look: 10_000, run: 20_000, fault: 60_000, well: 3_600_000 } as const

/** True where the paths of a cluster are to be probed now. Not during a run: that opens and closes ports. */
export const isCheckDue = ({ world, now }: Pick<Context, 'world' | 'now'>, { name }: ClusterRow): boolean => {
  const endedAt = world.runs.get(name)?.endedAt ?? null
  if (endedAt === null || now() - endedAt < AFTER.run) return false
  const last = world.networkChecks.get(name)
  if (last === undefined || last.at < endedAt) return true
  return now() - last.at >= (last.findings.some(({ level }) => level !== 'note') ? AFTER.fault : AFTER.well)
}

const checkDue = async (context: Context, signal: AbortSignal): Promise<void> => {
  const { clusters, networkChecks } = context.world
  for (const name of networkChecks.keys()) if (!clusters.has(name)) networkChecks.delete(name)
  for (const cluster of clusters.values())
    if (!signal.aborted && isCheckDue(context, cluster)) await checkNetwork(context, cluster)
}

/** Has one cluster after the other probe its paths when that is due; returns how to stop. */
export const keepNetworkChecked = (context: Context): (() => Promise<void>) =>
  repeat(context, { everyMs: AFTER.look, failure: "a network can't be checked" }, (signal) =>
    checkDue(context, signal),
  )
