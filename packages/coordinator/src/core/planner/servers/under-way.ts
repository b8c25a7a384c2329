import type { HostId, OpenOrder, PlanInput } from '@drover/protocol'

/** True while an order that starts k3s on a host is in flight, or no newer word of the host has come since. */
export const isStarting = ({ open }: Pick<PlanInput, 'open'>, id: HostId): boolean =>
  open.some(({ host, key }) => host === id && key.startsWith('k3s.start@'))

/** The order in flight that drains a host, if a server that is there has it. */
export const drainOf = ({ open, view }: PlanInput, id: HostId): OpenOrder | undefined =>
  open.find(
    ({ key, host, change, endedAt }) =>
      key.startsWith('node.drain@') &&
      change === id &&
      endedAt === null &&
      view.hosts[host]?.online.value === true,
  )

/** True while a connected host has an order that writes its k3s settings, or hasn't reported since that order. */
export const isBeingConfigured = ({ open, view }: PlanInput, id: HostId): boolean =>
  view.hosts[id]?.online.value === true &&
  open.some(({ host, key }) => host === id && key.startsWith('k3s.config@'))
