// Hosts report the revision of the spec that they have applied. That shows a restored database that its spec is
// out of date, although it can't take the newer one from a host.
import { hash } from 'node:crypto'
import { type AppliedRevision, canonicalJson, type ClusterSpec, type Json } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { FleetState } from './fleet-state.ts'
import { memberHostsOf } from './queries.ts'

/** No spec is applied this often after a backup. The limit keeps a host from using up the numbers. */
const MAX_MISSED_REVISIONS = 10_000

export const appliedRevisionOf = ({ revision, spec }: ClusterRow): AppliedRevision => ({
  number: revision,
  digest: digestOf(spec),
})

/** Returns the members that have applied a spec which the database lacks. */
export const hostsWithUnknownRevision = (state: FleetState, cluster: ClusterRow): readonly HostRow[] =>
  hostsAheadOf(state, cluster).filter((host) => reportedBy(host)?.digest !== digestOf(cluster.spec))

/** Returns the highest revision in use. A spec that is approved above it replaces any that is unknown. */
export const highestRevisionOf = (state: FleetState, cluster: ClusterRow): number =>
  Math.max(cluster.revision, ...hostsAheadOf(state, cluster).map((host) => reportedBy(host)?.number ?? 0))

/** Only a restored database can be behind, so no host can hold a cluster's upkeep at other times. */
const hostsAheadOf = (state: FleetState, { resolved, revision }: ClusterRow): readonly HostRow[] => {
  if (state.recovery.restore === null) return []
  return memberHostsOf(state, resolved.roles).filter((host) => {
    const missed = (reportedBy(host)?.number ?? 0) - revision
    return missed > 0 && missed <= MAX_MISSED_REVISIONS
  })
}

const reportedBy = ({ facts }: HostRow): AppliedRevision | undefined => facts?.value.facts.revision

const digestOf = memoizeByIdentity((spec: ClusterSpec): string =>
  hash('sha256', canonicalJson(spec as unknown as Json)).slice(0, 16),
)
