import type { HostId, PlannerInput, ResolvedConfig } from '@drover/protocol'

/** Returns a host's display name, or its ID if it isn't in the view. */
export const hostNameOf = ({ view }: Pick<PlannerInput, 'view'>, id: HostId): string =>
  view.hosts[id]?.name ?? id

/** Returns the name of a host's Node, which is the host's name unless the spec has given it another. */
export const nodeNameOf = (
  input: Pick<PlannerInput, 'view'> & { readonly resolved: Pick<ResolvedConfig, 'node'> },
  id: HostId,
): string => input.resolved.node[id]?.name ?? hostNameOf(input, id)
