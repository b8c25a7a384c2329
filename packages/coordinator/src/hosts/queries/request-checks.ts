import { Capability, type HostId } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { waitUntil } from '../../fleet/wait-until.ts'
import { memberHostsOf } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'

type Deps = Pick<Context, 'state' | 'log' | 'hub'>

const MAX_WAIT_MS = 20_000

/** Asks a cluster's connected members to run their health checks now, and returns those that were asked. */
export const requestHealthChecks = ({ state, log, hub }: Deps, cluster: ClusterRow): readonly HostId[] =>
  memberHostsOf(state, cluster.resolved.roles).flatMap(({ id, name, capability }) => {
    const session = hub().session(id)
    if (session?.state !== 'active' || capability < Capability.healthChecks) return []
    state.awaitedChecks.add(id)
    session
      .send('check-health', {})
      .catch((error: unknown) => log.warn({ host: name, error }, "couldn't ask a host to check its health"))
    return [id]
  })

/** Runs the members' health checks, and waits up to 20 s for their results. */
export const runHealthChecks = async (
  context: Deps & Pick<Context, 'hostWaitTimeoutMs'>,
  cluster: ClusterRow,
): Promise<void> => {
  const { awaitedChecks, live } = context.state
  const asked = requestHealthChecks(context, cluster)
  // Checks wait for their own timeouts, so they get longer than other queries to hosts.
  await waitUntil({ hostWaitTimeoutMs: Math.min(MAX_WAIT_MS, 4 * context.hostWaitTimeoutMs) }, () =>
    asked.every((id) => !awaitedChecks.has(id) || live.get(id)?.online !== true),
  )
}
