import type { Finding } from '@drover/protocol'
import { isAdvice } from '@drover/protocol/summary'
import { findCoordinatorFindings } from './findings/coordinator-findings.ts'
import { commit } from '../fleet/commit.ts'
import type { CommitDeps, Context, QueryDeps } from '../fleet/context.ts'
import { mapYielding } from '../system/map-yielding.ts'
import { readDueSamples, recordHostFreeSpace } from './record-free-space.ts'
import { inspectCluster } from './status/cluster.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { NewEvent } from '../store/events.ts'
import { readSetting } from '../store/settings.ts'

type Deps = CommitDeps & QueryDeps & Pick<Context, 'keys' | 'dataDir' | 'wallTime' | 'withLock'>

/** Warnings about upcoming problems, keyed by cluster and message code. */
type EarlyWarnings = ReadonlyMap<string, NewEvent>

/** Other code emits the events for these. */
const SKIPPED_CODES: readonly string[] = ['finding.no-snapshot', 'finding.repair-blocked']
const needsEvent = ({ said: message }: Finding): boolean =>
  !isAdvice(message) && !SKIPPED_CODES.includes(message.code)

const clusterWarnings = (
  { state, now }: Deps,
  cluster: ClusterRow,
): readonly (readonly [string, NewEvent])[] => {
  const at = now()
  return inspectCluster(state, cluster, at)
    .problems.filter(needsEvent)
    .map(({ said: message }) => [
      `${cluster.name} ${message.code}`,
      { at, cluster: cluster.name, said: message },
    ])
}

/**
 * Returns the warnings about the coordinator itself. Each key includes the message's `id` argument, because
 * several API tokens may be expiring at once.
 */
const coordinatorWarnings = async (context: Deps): Promise<readonly (readonly [string, NewEvent])[]> =>
  (await findCoordinatorFindings(context)).map(({ said: message }) => [
    ` ${message.code} ${String(message.args['id'] ?? '')}`,
    { at: context.now(), said: message },
  ])

/**
 * Emits one event for each upcoming problem of a cluster or the coordinator, once two consecutive polls have
 * found it. Returns the current warnings for the next poll.
 */
export const emitEarlyWarnings = async (context: Deps, before: EarlyWarnings): Promise<EarlyWarnings> => {
  const clusters = [...context.state.clusters.values()]
  const warnings = new Map([
    ...(await mapYielding(clusters, (cluster) => clusterWarnings(context, cluster))).flat(),
    ...(await coordinatorWarnings(context)),
  ])
  await readDueSamples(context)
  await context.withLock(async () => {
    await recordHostFreeSpace(context)
    const emitted = (await readSetting(context.db, 'foretold')) ?? []
    const kept = emitted.filter((key) => warnings.has(key))
    const fresh = [...warnings].filter(([key]) => before.has(key) && !emitted.includes(key))
    if (fresh.length === 0 && kept.length === emitted.length) return
    const value = [...kept, ...fresh.map(([key]) => key)]
    await commit(context, {
      settings: [{ key: 'foretold', value }],
      events: fresh.map(([, event]) => event),
    })
  })
  return warnings
}

/** Wraps {@link emitEarlyWarnings} as a background task that remembers the previous poll's warnings. */
export const createEarlyWarningTask = (context: Deps): (() => Promise<void>) => {
  let warnings: EarlyWarnings = new Map()
  return async () => {
    warnings = await emitEarlyWarnings(context, warnings)
  }
}
