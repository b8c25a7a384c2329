import { formatNameList, type HostId, type PlannerInput, type ResolvedConfig } from '@drover/protocol'

/** Returns a host's display name, or its ID if it isn't in the view. */
export const hostNameOf = ({ view }: Pick<PlannerInput, 'view'>, id: HostId): string =>
  view.hosts[id]?.name ?? id

/** Returns the name of a host's Node, which is the host's name unless the spec has given it another. */
export const nodeNameOf = (
  input: Pick<PlannerInput, 'view'> & { readonly resolved: Pick<ResolvedConfig, 'node'> },
  id: HostId,
): string => input.resolved.node[id]?.name ?? hostNameOf(input, id)

export const idsOf = (hosts: readonly { readonly id: HostId }[]): HostId[] => hosts.map(({ id }) => id)

export const namesOf = (items: readonly { readonly name: string }[]): string[] =>
  items.map(({ name }) => name)

/** Returns `name`, with a numeric suffix if it is taken. */
export const firstFreeName = (name: string, isTaken: (name: string) => boolean): string => {
  let free = name
  for (let suffix = 2; isTaken(free); suffix += 1) free = `${name}-${String(suffix)}`
  return free
}

/** Lists hosts by name, for a message. */
export const formatHostNames = (hosts: readonly { readonly name: string }[]): string =>
  formatNameList(namesOf(hosts))

/** Lists the first `max` items, and counts the others. */
export const formatFirst = (items: readonly string[], max: number, separator = ', '): string =>
  `${items.slice(0, max).join(separator)}${items.length > max ? ` and ${String(items.length - max)} more` : ''}`
