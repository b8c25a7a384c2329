import type { HostId } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'

/** Asks one host to send a fresh inventory. Returns false if it isn't connected or the send fails. */
export const sendInventoryRefresh = async (context: Pick<Context, 'hub'>, id: HostId): Promise<boolean> => {
  const session = context.hub().session(id)
  if (session === undefined || session.state !== 'active') return false
  return session.send('inventory.refresh', {}).then(
    () => true,
    () => false,
  )
}

/** Requests a fresh inventory from those hosts that are connected, without waiting. */
export const requestInventoryRefresh = async (
  context: Pick<Context, 'hub'>,
  ids: readonly HostId[],
): Promise<void> => void (await Promise.all(ids.map((id) => sendInventoryRefresh(context, id))))
