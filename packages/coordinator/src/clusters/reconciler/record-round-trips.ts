import type { ToCoordinatorBody, HostId } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { CommitDeps } from '../../fleet/context.ts'

type Results = ToCoordinatorBody<'probed'>['results']

/**
 * Stores in a host's inventory how long its connections to other hosts took. The shortest connect time to a
 * host is the best estimate of the round-trip time.
 */
export const recordRoundTrips = async (
  context: CommitDeps,
  from: HostId,
  results: Results,
): Promise<void> => {
  const row = context.state.hosts.get(from)
  const times = new Map<HostId, number>()
  for (const { host, connectUs } of results)
    if (connectUs !== null) times.set(host, Math.min(connectUs, times.get(host) ?? connectUs))
  if (row === undefined || times.size === 0) return
  const updated: HostRow = {
    ...row,
    inventory: { ...row.inventory, rttUs: { ...row.inventory.rttUs, ...Object.fromEntries(times) } },
  }
  await commit(context, { hosts: [updated] })
}
