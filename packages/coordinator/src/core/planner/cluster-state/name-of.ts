import type { HostId, PlannerInput } from '@drover/protocol'

/** Returns a host's display name, or its ID if it isn't in the view. */
export const hostNameOf = ({ view }: Pick<PlannerInput, 'view'>, id: HostId): string =>
  view.hosts[id]?.name ?? id
