import type { Action, HostId, InFlightOrder, PlannerInput } from '@drover/protocol'
import { isOfflinePastGrace, membershipOf } from './membership.ts'

/** True from when a k3s.start step is sent to a host until the host's first report after that step. */
export const hasStartOrder = ({ open }: Pick<PlannerInput, 'open'>, id: HostId): boolean =>
  open.some(({ host, kind }) => host === id && kind === 'k3s.start')

/** Returns the unfinished step that drains this host, if the server executing it is online. */
export const drainOrderOf = ({ open, view }: PlannerInput, id: HostId): InFlightOrder | undefined =>
  open.find(
    ({ kind, host, change, endedAt }) =>
      kind === 'node.drain' && change === id && endedAt === null && view.hosts[host]?.online.value === true,
  )

/** True from when a k3s.config step is sent to an online host until the host's first report after that step. */
export const isBeingConfigured = ({ open, view }: PlannerInput, id: HostId): boolean =>
  view.hosts[id]?.online.value === true && open.some(({ host, kind }) => host === id && kind === 'k3s.config')

/** Returns the server that an action or order changes, or null if it changes none. */
export const serverChangedBy = (
  { resolved }: Pick<PlannerInput, 'resolved'>,
  { change }: Pick<Action, 'change'>,
): HostId | null => (change !== null && resolved.roles[change] === 'server' ? change : null)

/**
 * True if a server's unfinished join step no longer blocks changes to other servers: it already votes, or has
 * been offline for a while without joining. Restarts and removals still block, because the server votes until
 * it stops.
 */
const isJoinOver = (
  input: PlannerInput,
  { kind, class: stepClass }: InFlightOrder,
  server: HostId,
): boolean => {
  const host = input.view.hosts[server]
  if (stepClass !== 'membership' || host === undefined) return false
  const membership = membershipOf(input, server)
  const isRestart = kind === 'k3s.start' && host.own.k3s?.wasActive === true
  if (membership === 'voter') return !isRestart && kind !== 'etcd.remove' && kind !== 'node.delete'
  return membership === 'none' && host.external.listed === 'none' && isOfflinePastGrace(input, host)
}

/**
 * The server being changed by a step in flight. With `isJoining`, its k3s start and its promotion to etcd
 * voter count as one change.
 */
export type ServerChangeInFlight = { readonly server: HostId; readonly isJoining: boolean }

/** Returns the server that is being changed now, or null. No other server may change until it is done. */
export const serverBeingChanged = (input: PlannerInput): ServerChangeInFlight | null => {
  for (const order of input.open) {
    const server = serverChangedBy(input, order)
    if (server !== null && !isJoinOver(input, order, server))
      return { server, isJoining: order.class === 'membership' }
  }
  return null
}
