import { type HostId, isBelowFloor, SELF_UPDATE_CAPABILITY } from '@drover/protocol'
import {
  compareVersions,
  type HostUpdate,
  type HostUpdateState,
  type KeyRotation,
} from '@drover/protocol/agent-update'
import type { Context } from '../../fleet/context.ts'
import { isUpdatingAgent, MAX_UPDATE_ABSENCE_MS } from './update-progress.ts'
import { clusterOfHost, isCloned, isHostOnline } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { OrderRow } from '../../store/orders.ts'
import type { OwnAgent } from './releases.ts'
import { readSettingsById } from '../../store/settings.ts'
import type { SettingValue } from '../../store/setting-table.ts'
import { orderFailureOf } from '../../core/run/order.ts'
import { findOrder } from '../orders/await-order.ts'

/** What hosts are compared with: a release for each architecture, and the key that signs them. */
export type UpdateTarget = {
  readonly agents: ReadonlyMap<string, OwnAgent>
  readonly key: string | null
  /** Verified when they were stored. */
  readonly rotations: readonly KeyRotation[]
}

export const newestKeyOf = (pinned: string, rotations: readonly KeyRotation[]): string =>
  rotations.reduce((key, { from, to }) => (from === key ? to : key), pinned)

export const agentFactOf = (host: HostRow) => host.facts?.value.facts.agent ?? null

const archOf = (host: HostRow): string | null => host.inventory.sections.hardware?.os.arch ?? null

export const targetAgentOf = (host: HostRow, { agents }: UpdateTarget): OwnAgent | undefined =>
  agents.get(archOf(host) ?? '')

/** Unlike other steps, an update also goes to a Drover agent below the floor. */
export const canTakeUpdates = (state: FleetState, host: HostRow): boolean =>
  host.state === 'active' && isHostOnline(state, host) && !isCloned(host)

export const canTakeOrders = (state: FleetState, host: HostRow): boolean =>
  canTakeUpdates(state, host) && !isBelowFloor(host)

const keyFault = (pinned: string | null, { key, rotations }: UpdateTarget): HostUpdateState | null => {
  if (pinned === null) return 'no-key'
  return key === null || newestKeyOf(pinned, rotations) === key ? null : 'other-key'
}

/** Returns why a host needs no update or can't have one, whether or not it is connected. */
const lastingStateOf = (host: HostRow, target: UpdateTarget): HostUpdateState | null => {
  if (host.capability < SELF_UPDATE_CAPABILITY) return 'too-old'
  const fact = agentFactOf(host)
  const agent = targetAgentOf(host, target)
  if (fact === null || archOf(host) === null) return 'offline'
  if (agent === undefined) return 'other-arch'
  if (fact.release === agent.id) return 'current'
  if (compareVersions(host.agentVersion, agent.version) > 0) return 'newer'
  return keyFault(fact.key, target) ?? (fact.denied === null ? null : 'denied')
}

/** Returns a host's update state from memory alone, ignoring the updates that it was sent. */
export const plainStateOf = (state: FleetState, host: HostRow, target: UpdateTarget): HostUpdateState =>
  lastingStateOf(host, target) ?? (canTakeUpdates(state, host) ? 'ready' : 'offline')

const lastLineOf = (evidence: string): string =>
  evidence
    .split('\n')
    .findLast((line) => /Error\b/.test(line))
    ?.trim()
    .slice(0, 200) ?? ''

/** Returns why an update hasn't left the host on the new release. */
const failureOf = (order: OrderRow | null): string => {
  if (order === null) return 'the details are no longer stored'
  const { state } = order
  if (state.kind !== 'failed') return orderFailureOf(state) ?? 'it has returned to another release since'
  const cause = lastLineOf(state.evidence)
  const isUndone = state.undone === 'undone'
  return `${state.message}${cause === '' ? '' : ` (${cause})`}${isUndone ? '; it runs its previous release' : ''}`
}

type StateAndDetail = Pick<HostUpdate, 'state' | 'detail'>

/** `attemptKey` is that of the host's last update to the target, or null if it was sent none. */
export type HostUpdateStatus = StateAndDetail & {
  readonly host: HostRow
  readonly attemptKey: string | null
}

const afterAttempt = async (
  context: Pick<Context, 'db' | 'state'>,
  host: HostRow,
  { order: id }: SettingValue<'agent-update'>,
): Promise<StateAndDetail> => {
  const order = await findOrder(context, id)
  const isUnreported = order?.state.kind === 'done' && (order.endedAt ?? 0) >= (host.facts?.seenAt ?? 0)
  return isUnreported ? { state: 'current', detail: null } : { state: 'failed', detail: failureOf(order) }
}

/**
 * Whether the result of a host's last update overrides the state derived from its facts. An ended order stays
 * in memory until the host has reported again, and until then the facts may describe a release that was
 * rolled back.
 */
const isDecidedBy = (
  { orders }: FleetState,
  { order }: SettingValue<'agent-update'>,
  state: HostUpdateState,
): boolean =>
  state === 'current' ? orders.get(order)?.state.kind === 'failed' : state === 'ready' || state === 'offline'

const atRest = async (
  context: Pick<Context, 'db' | 'state'>,
  host: HostRow,
  {
    state,
    tried,
  }: { readonly state: HostUpdateState; readonly tried: SettingValue<'agent-update'> | undefined },
): Promise<StateAndDetail> => {
  if (tried !== undefined && isDecidedBy(context.state, tried, state))
    return afterAttempt(context, host, tried)
  return { state, detail: state === 'denied' ? (agentFactOf(host)?.denied ?? null) : null }
}

/**
 * A host that stays unreachable during its update is shown as failed. The order stays open, because the host
 * may still finish the update.
 */
const whileUpdating = (
  { state, now, startedAt }: Pick<Context, 'state' | 'now' | 'startedAt'>,
  { id }: HostRow,
): StateAndDetail => {
  const { online = false, onlineAt = startedAt } = state.live.get(id) ?? {}
  return online || now() - onlineAt < MAX_UPDATE_ABSENCE_MS
    ? { state: 'updating', detail: null }
    : { state: 'failed', detail: 'it has been unreachable for over 5 min. Check its power and network' }
}

export const readHostUpdateStatuses = async (
  context: Pick<Context, 'db' | 'state' | 'now' | 'startedAt'>,
  ids: readonly HostId[],
  target: UpdateTarget,
): Promise<readonly HostUpdateStatus[]> => {
  const { state: fleet } = context
  const attempts = await readSettingsById(context.db, 'agent-update', ids)
  const statuses: HostUpdateStatus[] = []
  for (const host of ids.flatMap((id) => fleet.hosts.get(id) ?? [])) {
    const attempt = attempts.get(host.id)
    const tried = attempt?.release === targetAgentOf(host, target)?.id ? attempt : undefined
    const status = isUpdatingAgent(fleet, host.id)
      ? whileUpdating(context, host)
      : await atRest(context, host, { state: plainStateOf(fleet, host, target), tried })
    statuses.push({ host, attemptKey: tried?.turn ?? null, ...status })
  }
  return statuses
}

export const hostUpdateView = (fleet: FleetState, { host, state, detail }: HostUpdateStatus): HostUpdate => ({
  id: host.id,
  name: host.name,
  cluster: clusterOfHost(fleet, host.id)?.name ?? null,
  address: host.address,
  arch: archOf(host),
  version: host.agentVersion,
  release: agentFactOf(host)?.release ?? null,
  key: agentFactOf(host)?.key ?? null,
  state,
  detail,
})

/** Hosts that wait for approval get no orders. */
export const activeHostIds = ({ hosts }: FleetState): readonly HostId[] =>
  [...hosts.values()].filter(({ state }) => state === 'active').map(({ id }) => id)
