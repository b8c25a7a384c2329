import { createMessage, DroverError } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import { replacedInOf } from '../../fleet/state/replaced-hosts.ts'
import type { HostRow } from '../../store/hosts.ts'

type Deps = ChangeDeps & Pick<Context, 'hub'>

/**
 * Stores hosts as active. Hosts that were pending must reconnect, because a session keeps the state that it
 * began with. Call it while holding the lock.
 */
export const activateHosts = async (context: Deps, hosts: readonly HostRow[], by: string): Promise<void> => {
  const other = hosts.find(({ state }) => state !== 'active' && state !== 'pending')
  if (other !== undefined) throw new DroverError('resource.conflict', `${other.name} is ${other.state}`)
  const at = context.now()
  await commit(context, {
    hosts: hosts.map((host) => ({ ...host, state: 'active' })),
    events: hosts.map(({ name: host }) => ({
      at,
      host,
      said: createMessage('host.approved', { host, who: by }),
    })),
  })
  const pending = hosts.filter(({ state }) => state === 'pending')
  for (const { id } of pending) context.hub().close(id, 4409)
  if (pending.length > 0) context.wake(null)
}

/**
 * Records a person's approval of hosts, and returns the hosts that changed. Approval also lets templates use
 * a free host, which a join token alone never does. Call it while holding the lock.
 */
export const approveHosts = async (
  context: Deps,
  hosts: readonly HostRow[],
  by: string,
): Promise<readonly HostRow[]> => {
  const changed = hosts.flatMap((host) => {
    const isFree =
      clusterOfHost(context.state, host.id) === null && replacedInOf(context.state, host) === undefined
    if (host.state === 'active' && (!isFree || host.admittedBy !== undefined)) return []
    return isFree ? { ...host, admittedBy: by } : host
  })
  await activateHosts(context, changed, by)
  return changed
}
