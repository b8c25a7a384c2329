import type { HostId } from '@drover/protocol'
import type { Summary } from '@drover/protocol/summary'
import type { OrderRow } from '../../store/orders.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** A rollback after a reboot takes this long at most. A host that stays away longer has another problem. */
export const MAX_UPDATE_ABSENCE_MS = 5 * 60_000
const OFFLINE_KINDS: ReadonlySet<Summary['kind']> = new Set(['silent', 'all-silent', 'no-spare'])

const isOpenUpdate = ({ kind, endedAt, state }: OrderRow): boolean =>
  kind === 'agent.update' && endedAt === null && state.kind !== 'abandoned'

export const isUpdatingAgent = ({ orders }: Pick<FleetState, 'orders'>, host: HostId): boolean =>
  orders.where('host', host).some(isOpenUpdate)

/** Returns the hosts that have an update of their Drover agent under way. */
const updatingHosts = ({ orders }: Pick<FleetState, 'orders'>): readonly HostId[] =>
  [...orders.values()].filter(isOpenUpdate).map(({ host }) => host)

/** Leaves out the alerts about hosts that are only disconnected because their Drover agent is being updated. */
export const withoutUpdateAlerts = (
  state: FleetState,
  causes: readonly Summary[],
  now: number,
): readonly Summary[] => {
  const away = new Set<string | undefined>(
    updatingHosts(state).flatMap((id) => {
      const live = state.live.get(id)
      return live?.online === false && now - live.onlineAt < MAX_UPDATE_ABSENCE_MS
        ? [state.hosts.get(id)?.name]
        : []
    }),
  )
  return causes.filter(
    ({ kind, about }) =>
      !(OFFLINE_KINDS.has(kind) && about.length > 0 && about.every((name) => away.has(name))),
  )
}
