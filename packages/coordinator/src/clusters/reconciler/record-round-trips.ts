import type { ToCoordinatorBody, HostId } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import type { HostRow } from '../../store/hosts.ts'

type Deps = Pick<Context, 'db' | 'state' | 'removals' | 'publishEvent'>

type Results = ToCoordinatorBody<'probed'>['results']

/**
 * Stores in a host's inventory how long its connections to other hosts took. The shortest connect time to a
 * host is the best estimate of the round-trip time.
 */
export const recordRoundTrips = async (context: Deps, from: HostId, results: Results): Promise<void> => {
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

/** Records the result of a round-trip probe. A result that wasn't requested from this host is dropped. */
export const handleRoundTripResult = async (
  context: Deps,
  from: HostId,
  report: ToCoordinatorBody<'probed'>,
): Promise<void> => {
  const { roundTrips, hosts } = context.state
  if (roundTrips.get(report.id) !== from) return
  await recordRoundTrips(
    context,
    from,
    report.results.filter(({ host }) => hosts.has(host)),
  )
  roundTrips.delete(report.id)
}
