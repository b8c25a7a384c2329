import type { Action, HostId, OpenOrder, PlannerInput } from '@drover/protocol'
import { isOfflinePastGrace, membershipOf } from './membership.ts'

/** Returns the server that an action or order changes, or null if it changes none. */
export const changedServer = (
  { settled: resolved }: Pick<PlannerInput, 'settled'>,
  { change }: Pick<Action, 'change'>,
): HostId | null => (change !== null && resolved.roles[change] === 'server' ? change : null)

/**
 * A join is over once the new member votes, even with open orders, or once its host has been offline for a
 * while without joining. A restarting server keeps voting until it stops, and a removed one until it is gone,
 * so only their orders show when they are done.
 */
const isJoinOver = (input: PlannerInput, { kind, class: stepClass }: OpenOrder, server: HostId): boolean => {
  const host = input.view.hosts[server]
  if (stepClass !== 'membership' || host === undefined) return false
  const membership = membershipOf(input, server)
  const isRestart = kind === 'k3s.start' && host.own.k3s?.wasActive === true
  if (membership === 'voter') return !isRestart && kind !== 'etcd.remove' && kind !== 'node.delete'
  return membership === 'none' && host.heard.listed === 'none' && isOfflinePastGrace(input, host)
}

/**
 * A server that an order in flight changes. `isJoining` means that its start and promotion count as one
 * change.
 */
export type ServerChangeInFlight = { readonly server: HostId; readonly isJoining: boolean }

/** Returns the server that is being changed now, or null. No other server may change until it is done. */
export const serverBeingChanged = (input: PlannerInput): ServerChangeInFlight | null => {
  for (const order of input.open) {
    const server = changedServer(input, order)
    if (server !== null && !isJoinOver(input, order, server))
      return { server, isJoining: order.class === 'membership' }
  }
  return null
}
