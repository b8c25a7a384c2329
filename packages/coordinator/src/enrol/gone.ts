import type { HostId } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { HostRow } from '../store/hosts.ts'
import { removedHostName } from '../world/removed-host-name.ts'

/** A host as it is kept for good once it was removed: its key is refused from then on, its name is free. */
export const gone = (host: HostRow): HostRow => ({
  ...host,
  state: 'revoked',
  name: removedHostName(host),
})

/** Ends the session of a host that was removed; its own commit comes before. */
export const turnAway = (context: Context, id: HostId): void => {
  context.hub().close(id, 4403)
  context.wake(null)
}
