import type { HostId } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { HostRow } from '../../store/hosts.ts'
import { removedHostName } from '../../fleet/state/host-name.ts'

/**
 * Returns the row that is kept permanently for a removed host. Its key is refused from then on, and its name
 * becomes available.
 */
export const asRemovedHost = (host: HostRow): HostRow => ({
  ...host,
  state: 'revoked',
  name: removedHostName(host),
})

/** Closes a removed host's session. Commit the removal first. */
export const disconnectRemovedHost = (context: Pick<Context, 'hub' | 'wake'>, id: HostId): void => {
  context.hub().close(id, 4403)
  context.wake(null)
}
