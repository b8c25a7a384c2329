import type { HostId } from '@drover/protocol'
import type { Context } from '../../context/context.ts'
import { hasStaleEtcdFacts } from '../../orders/fast-reporting.ts'
import { waitUntil } from '../../context/wait-until.ts'

type Deps = Pick<Context, 'state' | 'hostWaitTimeoutMs' | 'now' | 'hub'>

/** Asks a host to report every second for 10 s, which is long enough for a busy host to report at least once. */
const OBSERVE_PACE = { everyMs: 1000, forMs: 10_000 } as const

/**
 * Requests fresh facts from the connected servers of an etcd cluster, and waits a few seconds at most. Quorum
 * is then evaluated on current data rather than on an old report from a busy host.
 */
export const refreshServerFacts = async (context: Deps, cluster: string): Promise<void> => {
  const resolved = context.state.clusters.get(cluster)?.settled
  if (resolved?.etcd === undefined) return
  const { roles } = resolved
  const outdated = (Object.keys(roles) as HostId[]).filter(
    (id) => roles[id] === 'server' && hasStaleEtcdFacts(context, id),
  )
  const requested = await Promise.all(outdated.map((id) => requestFacts(context, id)))
  const waiting = outdated.filter((_, index) => requested[index] === true)
  await waitUntil(context, () => waiting.every((id) => !hasStaleEtcdFacts(context, id)))
}

const requestFacts = async (context: Deps, id: HostId): Promise<boolean> => {
  const session = context.hub().session(id)
  if (session?.state !== 'active') return false
  return session.send('observe', OBSERVE_PACE).then(
    () => true,
    () => false,
  )
}
