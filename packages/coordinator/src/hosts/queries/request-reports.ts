import type { HostId, ToAgentBody, ToAgentName } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { waitUntil } from '../../fleet/wait-until.ts'
import type { HostRow } from '../../store/hosts.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'
import { mayReceive } from '../../fleet/hub/index.ts'

type Deps = Pick<Context, 'state' | 'log' | 'hub'>

const MAX_WAIT_MS = 20_000

/** Hosts that were asked to run their health checks and haven't answered yet. */
export const awaitedChecksOf = defineFeatureState(() => new Set<HostId>())

/** Asks those of the hosts that are connected to run their health checks now, and returns them. */
export const requestHealthChecks = (
  { state, log, hub }: Deps,
  hosts: readonly Pick<HostRow, 'id' | 'name'>[],
): readonly HostId[] =>
  hosts.flatMap(({ id, name }) => {
    const session = hub().session(id)
    if (session?.state !== 'active' || !mayReceive(session)) return []
    awaitedChecksOf(state).add(id)
    session
      .send('check-health', {})
      .catch((error: unknown) => log.warn({ host: name, error }, "couldn't ask a host to check its health"))
    return [id]
  })

/** Runs the hosts' health checks, and waits up to 20 s for their results. */
export const runHealthChecks = async (
  context: Deps & Pick<Context, 'hostWaitTimeoutMs'>,
  hosts: readonly Pick<HostRow, 'id' | 'name'>[],
): Promise<void> => {
  const { live } = context.state
  const awaitedChecks = awaitedChecksOf(context.state)
  const asked = requestHealthChecks(context, hosts)
  // Checks wait for their own timeouts, so they get longer than other queries to hosts.
  await waitUntil({ hostWaitTimeoutMs: Math.min(MAX_WAIT_MS, 4 * context.hostWaitTimeoutMs) }, () =>
    asked.every((id) => !awaitedChecks.has(id) || live.get(id)?.online !== true),
  )
}

/** Asks a host to report every second for 10 s, which is long enough for a busy host to report at least once. */
const OBSERVE_PACE = { everyMs: 1000, forMs: 10_000 } as const

/** Sends a message to those of the hosts that are connected, and returns the ones that it was sent to. */
const sendToConnected = async <T extends ToAgentName>(
  { hub }: Pick<Context, 'hub'>,
  ids: readonly HostId[],
  [t, body]: readonly [T, ToAgentBody<T>],
): Promise<readonly HostId[]> => {
  const sent = ids.map(async (id) => {
    const session = hub().session(id)
    if (session?.state !== 'active') return []
    return session.send(t, body).then(
      () => [id],
      () => [],
    )
  })
  return (await Promise.all(sent)).flat()
}

/** Requests a fresh inventory without waiting for it, and returns the hosts that were asked. */
export const requestInventoryRefresh = (
  context: Pick<Context, 'hub'>,
  ids: readonly HostId[],
): Promise<readonly HostId[]> => sendToConnected(context, ids, ['inventory.refresh', {}])

/** Requests fresh facts without waiting for them, and returns the hosts that were asked. */
export const requestFacts = (
  context: Pick<Context, 'hub'>,
  ids: readonly HostId[],
): Promise<readonly HostId[]> => sendToConnected(context, ids, ['observe', OBSERVE_PACE])
