import { createMessage, DroverError, ERRORS, isBelowFloor } from '@drover/protocol'
import type { HostReboot } from '@drover/protocol/maintenance'
import { commit } from '../../fleet/commit.ts'
import type { Context, OrderDeps } from '../../fleet/context.ts'
import { requireHost } from '../../fleet/state/host-name.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { oldAgentError } from '../../core/planner/agent-support.ts'
import { fillRemedy } from '../../core/run/fill-remedy.ts'
import { clusterOfHost, isCloned, isHostOnline } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { OrderRow } from '../../store/orders.ts'
import { findOrder } from '../../hosts/orders/await-order.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'

const withoutOrder = ({ name }: HostRow, state: 'not-needed' | 'planned'): HostReboot => ({
  id: null,
  host: name,
  state,
  message: null,
  remedy: null,
  startedAt: null,
  endedAt: null,
})

const outcomeOf = (
  { state, endedAt }: OrderRow,
  host: string,
): Pick<HostReboot, 'state' | 'message' | 'remedy'> => {
  if (state.kind === 'failed' || state.kind === 'refused') {
    const remedy = ERRORS[state.code].remedy.replaceAll('drover retry RUN', 'drover reboot HOST')
    return { state: 'failed', message: state.message, remedy: fillRemedy(remedy, { HOST: host }) }
  }
  if (state.kind === 'done') return { state: 'done', message: null, remedy: null }
  return endedAt === null
    ? { state: 'rebooting', message: null, remedy: null }
    : { state: 'failed', message: 'the reboot was withdrawn', remedy: null }
}

export const rebootOf = ({ name }: HostRow, order: OrderRow): HostReboot => ({
  id: order.id as HostReboot['id'],
  host: name,
  ...outcomeOf(order, name),
  startedAt: order.createdAt,
  endedAt: order.endedAt,
})

export const assertInNoCluster = (state: FleetState, { id, name }: HostRow): void => {
  const cluster = clusterOfHost(state, id)
  if (cluster !== null)
    throw new DroverError('reboot.in-cluster', `${name} belongs to cluster ${cluster.name}`)
}

/** Returns the host's current boot ID. Throws if the host can't be rebooted without a plan. */
const requireRebootable = (state: FleetState, host: HostRow): string => {
  const { id, name } = host
  assertInNoCluster(state, host)
  if (host.state !== 'active' || isCloned(host))
    throw new DroverError(
      'resource.conflict',
      `${name} gets no steps until you run drover approve host ${name}`,
    )
  const boot = state.live.get(id)?.boot
  if (boot === undefined || !isHostOnline(state, host))
    throw new DroverError('host.offline', `${name} isn't connected, so it can't be rebooted`)
  if (isBelowFloor(host)) throw oldAgentError(host)
  return boot
}

/** Options for a reboot. If `boot` is set, the host is rebooted only while it still has that boot ID. */
type FreeHostRebootOptions = {
  readonly by: string
  readonly ifNeeded?: boolean | undefined
  readonly dryRun?: boolean | undefined
  readonly boot?: string
}

const isNeeded = ({ facts }: HostRow, boot: string, options: FreeHostRebootOptions): boolean =>
  (options.boot ?? boot) === boot &&
  (options.ifNeeded !== true || facts?.value.facts.rebootPending !== undefined)

export const openRebootOf = ({ orders }: FleetState, { id }: HostRow): OrderRow | undefined =>
  [...orders.values()].find(
    ({ host, kind, endedAt }) => host === id && kind === 'host.reboot' && endedAt === null,
  )

/** Reboots a host that is in no cluster. If it is rebooting already, returns that reboot. */
export const rebootFreeHost = (
  context: OrderDeps,
  name: string,
  options: FreeHostRebootOptions,
): Promise<HostReboot> =>
  context.withLock(async () => {
    const { state } = context
    const host = requireHost(state, name)
    const begun = openRebootOf(state, host)
    if (begun?.run === null && begun.state.kind !== 'abandoned') return rebootOf(host, begun)
    const boot = requireRebootable(state, host)
    if (begun !== undefined) return rebootOf(host, begun)
    if (!isNeeded(host, boot, options)) return withoutOrder(host, 'not-needed')
    if (options.dryRun === true) return withoutOrder(host, 'planned')
    const { by } = options
    const why = createMessage('why.reboot', { host: host.name })
    const message = createMessage('host.rebooting', { host: host.name, who: by })
    const id = await submitOrder(context, makeAction(['host.reboot', host.id], { boot }, why), {
      cluster: null,
      by,
      save: (changes) =>
        commit(context, { ...changes, events: [{ at: context.now(), host: host.name, said: message }] }),
    })
    return readHostReboot(context, host, id)
  })

/** Reads a reboot by the ID of its order. */
export const readHostReboot = async (
  context: Pick<Context, 'db' | 'state'>,
  host: HostRow,
  id: string,
): Promise<HostReboot> => {
  const order = await findOrder(context, id)
  if (order?.host !== host.id || order.kind !== 'host.reboot')
    throw new DroverError('resource.unknown', `${host.name} has no reboot ${id}`)
  return rebootOf(host, order)
}
