import type { HostCertificates, HostId } from '@drover/protocol'
import { onceFor } from '../once-for.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { World } from './world.ts'

const DAY = 86_400_000
/**
 * k3s renews its certificates when it starts within 120 days of their expiry, so within this period a restart
 * always helps.
 */
const SOON = 90 * DAY
/** Warn early, because new CAs need a separate plan and restarts of everything. */
const SOON_CA = 2 * 365 * DAY

const least = (ends: readonly number[]): number => Math.min(Infinity, ...ends)

/**
 * Returns the earliest expiry among the certificates that k3s renews itself, and among the CAs, which it
 * doesn't.
 */
const firstEnds = onceFor(({ leaves, authorities, served }: HostCertificates) => ({
  own: least([...Object.values(leaves), ...(served === null ? [] : [served])]),
  authority: least(Object.values(authorities)),
}))

/** A host and the earliest expiry of its certificates, in milliseconds. */
export type Ending = { readonly id: HostId; readonly at: number }
type Endings = { readonly own: readonly Ending[]; readonly authority: readonly Ending[] }

/**
 * Returns the hosts whose certificates or CAs expire soon, earliest first. It makes a single pass, because
 * there may be thousands of hosts.
 */
export const endingSoon = (world: World, { settled: { roles } }: ClusterRow, now: number): Endings => {
  const [own, authority]: [Ending[], Ending[]] = [[], []]
  for (const id in roles) {
    const told = world.hosts.get(id as HostId)?.inventory.sections.state?.certificates
    if (told === undefined) continue
    const ends = firstEnds(told)
    if (ends.own < now + SOON) own.push({ id: id as HostId, at: ends.own })
    if (ends.authority < now + SOON_CA) authority.push({ id: id as HostId, at: ends.authority })
  }
  const byEnd = (a: Ending, b: Ending): number => a.at - b.at
  return { own: own.toSorted(byEnd), authority: authority.toSorted(byEnd) }
}
