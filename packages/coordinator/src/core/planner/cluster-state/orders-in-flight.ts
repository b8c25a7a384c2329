import type { HostId, InFlightOrder, PlannerInput } from '@drover/protocol'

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
