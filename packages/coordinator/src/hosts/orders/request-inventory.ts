import type { HostId, ToAgentBody, ToAgentName } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'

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
