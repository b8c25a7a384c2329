import type { HostId, OpenOrder, PlannerInput } from '@drover/protocol'

/** True while a host has an order that starts k3s, or hasn't reported since that order. */
export const hasStartOrder = ({ open }: Pick<PlannerInput, 'open'>, id: HostId): boolean =>
  open.some(({ host, kind }) => host === id && kind === 'k3s.start')

/** Returns the in-flight order that drains a host, if the server executing it is online. */
export const drainOrderOf = ({ open, view }: PlannerInput, id: HostId): OpenOrder | undefined =>
  open.find(
    ({ kind, host, change, endedAt }) =>
      kind === 'node.drain' && change === id && endedAt === null && view.hosts[host]?.online.value === true,
  )

/** True while a connected host has an order that writes its k3s settings, or hasn't reported since that order. */
export const isBeingConfigured = ({ open, view }: PlannerInput, id: HostId): boolean =>
  view.hosts[id]?.online.value === true && open.some(({ host, kind }) => host === id && kind === 'k3s.config')
