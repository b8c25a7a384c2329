import type { HostId, PlanInput } from '@drover/protocol'

/** Returns a host's display name, or its ID if it isn't in the view. */
export const nameOf = ({ view }: Pick<PlanInput, 'view'>, id: HostId): string => view.hosts[id]?.name ?? id
