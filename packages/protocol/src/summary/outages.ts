import type { HostOverview } from '../resources/overview.ts'

/**
 * Hosts that became unreachable at the same time. `shared` describes a property that only they have, such as
 * `behind 10.20.3.1`, or is null.
 */
export type Outage = {
  readonly hosts: readonly HostOverview[]
  readonly since: number
  readonly shared: string | null
}

const SAME_OUTAGE_WINDOW_MS = 60_000
const MIN_HOSTS_FOR_COMMON_CAUSE = 3
const COMMON_CAUSE_FIELDS = [
  ['via', 'behind'],
  ['site', 'in'],
  ['from', 'connected from'],
] as const

const findCommonCause = (hosts: readonly HostOverview[], online: readonly HostOverview[]): string | null => {
  if (hosts.length < MIN_HOSTS_FOR_COMMON_CAUSE) return null
  for (const [field, word] of COMMON_CAUSE_FIELDS) {
    const value = hosts[0]?.[field] ?? null
    const has = (host: HostOverview): boolean => host[field] === value
    if (value !== null && hosts.every(has) && !online.some(has)) return `${word} ${value}`
  }
  return null
}

const sinceOf = ({ silentSince }: HostOverview): number => silentSince ?? 0

/**
 * Groups unreachable hosts by when they disconnected, newest first. A property that an online host also has
 * is not reported as an outage's common cause.
 */
export const groupIntoOutages = (
  unreachable: readonly HostOverview[],
  online: readonly HostOverview[],
): readonly Outage[] => {
  const groups: { hosts: HostOverview[]; since: number }[] = []
  for (const host of unreachable.toSorted((a, b) => sinceOf(a) - sinceOf(b))) {
    const last = groups.at(-1)
    if (last !== undefined && sinceOf(host) - last.since <= SAME_OUTAGE_WINDOW_MS) last.hosts.push(host)
    else groups.push({ hosts: [host], since: sinceOf(host) })
  }
  return groups.toReversed().map((group) => ({ ...group, shared: findCommonCause(group.hosts, online) }))
}
