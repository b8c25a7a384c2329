import { DAY_MS, type HostCertificates, type HostId } from '@drover/protocol'
import { memoizeByIdentity } from '../system/memoize.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'

/**
 * How early to warn about expiring certificates. k3s renews those within 120 days of expiry when it starts,
 * so a restart always fixes this warning.
 */
const LEAF_WARNING_MS = 90 * DAY_MS
/** Warn early, because new CAs need a separate plan and restarts of everything. */
const CA_WARNING_MS = 2 * 365 * DAY_MS

/**
 * Returns the earliest expiry among the certificates that k3s renews itself, and among the CAs, which it
 * doesn't.
 */
const earliestExpiries = memoizeByIdentity(({ leaves, authorities, served }: HostCertificates) => ({
  own: Math.min(...Object.values(leaves), served ?? Infinity),
  authority: Math.min(...Object.values(authorities)),
}))

/** A host and the earliest expiry of its certificates, in milliseconds. */
export type CertificateExpiry = { readonly id: HostId; readonly at: number }
type ExpiringCertificates = {
  readonly own: readonly CertificateExpiry[]
  readonly authority: readonly CertificateExpiry[]
}

/**
 * Returns the hosts whose certificates or CAs expire soon, earliest first. It makes a single pass, because
 * there may be thousands of hosts.
 */
export const certificatesNearExpiry = (
  state: FleetState,
  { resolved: { roles } }: ClusterRow,
  now: number,
): ExpiringCertificates => {
  const own: CertificateExpiry[] = []
  const authority: CertificateExpiry[] = []
  for (const id in roles) {
    const reported = state.hosts.get(id as HostId)?.inventory.sections.state?.certificates
    if (reported === undefined) continue
    const expiries = earliestExpiries(reported)
    if (expiries.own < now + LEAF_WARNING_MS) own.push({ id: id as HostId, at: expiries.own })
    if (expiries.authority < now + CA_WARNING_MS) authority.push({ id: id as HostId, at: expiries.authority })
  }
  const byExpiry = (a: CertificateExpiry, b: CertificateExpiry): number => a.at - b.at
  return { own: own.toSorted(byExpiry), authority: authority.toSorted(byExpiry) }
}
