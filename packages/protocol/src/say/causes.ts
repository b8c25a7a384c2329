import type { LiveHost } from '../resources/live.ts'

/**
 * Hosts that became unreachable at the same time. `shared` describes a property that only they have, such as
 * `behind 10.20.3.1`, or is null.
 */
export type Cause = {
  readonly hosts: readonly LiveHost[]
  readonly since: number
  readonly shared: string | null
}

const TOGETHER_MS = 60_000
const LEAST = 3
const SHARED = [
  ['via', 'behind'],
  ['site', 'in'],
  ['from', 'connected from'],
] as const

const sharedBy = (hosts: readonly LiveHost[], heard: readonly LiveHost[]): string | null => {
  if (hosts.length < LEAST) return null
  for (const [field, word] of SHARED) {
    const value = hosts[0]?.[field] ?? null
    const has = (host: LiveHost): boolean => host[field] === value
    if (value !== null && hosts.every(has) && !heard.some(has)) return `${word} ${value}`
  }
  return null
}

const sinceOf = ({ silentSince }: LiveHost): number => silentSince ?? 0

/**
 * Groups unreachable hosts by when they disconnected, newest first. The online hosts are used to rule out
 * common causes.
 */
export const causes = (silent: readonly LiveHost[], heard: readonly LiveHost[]): readonly Cause[] => {
  const groups: { hosts: LiveHost[]; since: number }[] = []
  for (const host of silent.toSorted((a, b) => sinceOf(a) - sinceOf(b))) {
    const last = groups.at(-1)
    if (last !== undefined && sinceOf(host) - last.since <= TOGETHER_MS) last.hosts.push(host)
    else groups.push({ hosts: [host], since: sinceOf(host) })
  }
  return groups.toReversed().map((group) => ({ ...group, shared: sharedBy(group.hosts, heard) }))
}
