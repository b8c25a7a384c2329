import { createMessage, type HostId, type Time } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { agentFactOf, canTakeUpdates, newestKeyOf } from './host-states.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import { submitOrders } from '../orders/submit-order.ts'

const HOSTS_PER_PASS = 200
/** A host that refuses, for example because of its VETO file, is asked again after this time. */
const RETRY_MS = 5 * 60_000

/** Returns the function that passes the rotations of the release key on to the hosts that have an earlier key. */
export const createRekeyer = (): ((context: Context) => Promise<void>) => {
  const sent = new Map<HostId, { readonly key: string; readonly at: Time }>()
  return async (context) => {
    const { rotations } = await readSettingOrDefault(context.db, 'agent-updates')
    if (rotations.length === 0) return
    const { state, now } = context
    const due = [...state.hosts.values()].flatMap((host) => {
      const pinned = agentFactOf(host)?.key ?? ''
      const last = sent.get(host.id)
      const key = newestKeyOf(pinned, rotations)
      if (key === pinned) sent.delete(host.id)
      const isAsked = last?.key === key && now() - last.at < RETRY_MS
      return key === pinned || isAsked || !canTakeUpdates(state, host) ? [] : [{ host: host.id, key }]
    })
    if (due.length === 0) return
    const actions = due.slice(0, HOSTS_PER_PASS).map(({ host, key }) => {
      sent.set(host, { key, at: now() })
      return makeAction(['agent.rekey', host], { key, rotations }, createMessage('why.agent.rekey'))
    })
    await context.withLock(() => submitOrders(context, actions, { cluster: null, by: 'release key' }))
  }
}
