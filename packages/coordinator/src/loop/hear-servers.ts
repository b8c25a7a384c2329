import type { HostId } from '@drover/protocol'
import type { Context } from '../context.ts'
import { isOutdated } from './pace-members.ts'
import { waitUntil } from './wait-until.ts'

/** Lasts as long as a busy host may need to report once. */
const PACE = { everyMs: 1000, forMs: 10_000 } as const

/**
 * Requests fresh facts from the connected servers of an etcd cluster, and waits a few seconds at most. Quorum
 * is then evaluated on current data rather than on an old report from a busy host.
 */
export const hearServers = async (context: Context, cluster: string): Promise<void> => {
  const settled = context.world.clusters.get(cluster)?.settled
  if (settled?.etcd === undefined) return
  const { roles } = settled
  const outdated = (Object.keys(roles) as HostId[]).filter(
    (id) => roles[id] === 'server' && isOutdated(context, id),
  )
  const asked = await Promise.all(outdated.map((id) => ask(context, id)))
  const waiting = outdated.filter((_, index) => asked[index] === true)
  await waitUntil(context, () => waiting.every((id) => !isOutdated(context, id)))
}

const ask = async (context: Context, id: HostId): Promise<boolean> => {
  const session = context.hub().session(id)
  if (session?.state !== 'active') return false
  return session.send('observe', PACE).then(
    () => true,
    () => false,
  )
}
