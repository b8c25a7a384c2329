import { canonicalJson, compareNames, type CoordinatorRecovery, textDigest } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { HostRow } from '../../store/hosts.ts'
import { summarizeHost, summaryDigestOf } from '../../fleet/state/host-summary.ts'
import type { DatabaseRestoreRecord } from '../../store/setting-values.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { findRemovedMembers } from '../../clusters/reconciler/removed-members.ts'
import { type FollowUpDeps, recoveryFollowUps } from './recovery-follow-ups.ts'
import { type RestoredRecordsDeps, restoredRecordsOf } from './restored-records.ts'
import { isGivenUp } from '../../fleet/state/replaced-hosts.ts'
import { desiredFirewall } from '../../core/planner/firewall/ruleset.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'

/**
 * Whether the coordinator already knows the restore counter (incarnation) that a host reports. A cluster
 * restore that the coordinator knows of, or ran itself, is no cause for concern.
 */
const isIncarnationKnown = ({ clusters }: FleetState, { facts }: HostRow): boolean => {
  const claim = facts?.value.facts.claim ?? null
  return claim !== null && claim.incarnation <= (clusters.get(claim.cluster)?.resolved.incarnation ?? 0)
}

type Deps = Pick<Context, 'state' | 'location'>

/** The restore of the coordinator has opened its port on its new host. Returns those rules' digest. */
const firewallWithCoordinatorOf = ({ state, location }: Deps, { id }: HostRow): string | undefined => {
  const cluster = clusterOfHost(state, id)
  const firewall = cluster?.resolved.firewall
  const own = firewall?.hosts[id]
  if (!cluster || !firewall || !own) return undefined
  const hosts = { [id]: { ...own, coordinator: location.port } }
  const resolved = { ...cluster.resolved, firewall: { ...firewall, hosts } }
  return summaryDigestOf(desiredFirewall({ ...cluster, resolved }, id)?.rules)
}

const differencesOf = (
  context: Deps,
  host: HostRow,
  { hosts, reported }: DatabaseRestoreRecord,
): CoordinatorRecovery['differences'] => {
  const backup = hosts[host.id]
  const now = reported?.[host.id] ?? summarizeHost(host)
  const changed = [...new Set([...Object.keys(backup ?? {}), ...Object.keys(now)])]
    .map((what) => ({ host: host.name, what, backup: backup?.[what] ?? 'none', now: now[what] ?? 'none' }))
    .filter((one) => one.backup !== one.now)
    .filter(({ what }) => what !== 'snapshot restores' || !isIncarnationKnown(context.state, host))
    .filter((one) => one.what !== 'firewall' || one.now !== firewallWithCoordinatorOf(context, host))
  return backup === undefined
    ? [{ host: host.name, what: 'enrolled', backup: 'no', now: 'yes' }, ...changed]
    : changed
}

type Comparison = Pick<CoordinatorRecovery, 'differences' | 'unreported' | 'unknownClusters'>

const compare = (context: Deps, restore: DatabaseRestoreRecord | null): Comparison => {
  const { state } = context
  if (restore === null || restore.confirmed !== null)
    return { differences: [], unreported: [], unknownClusters: [] }
  // This coordinator has enrolled or given up the others itself.
  const hosts = [...state.hosts.values()]
    .filter((host) => host.enrolledAt <= restore.since && !isGivenUp(state, host))
    .toSorted((a, b) => compareNames(a.name, b.name))
  const hasReported = ({ facts }: HostRow): boolean => facts !== null && facts.seenAt >= restore.since
  const reported = hosts.filter(hasReported)
  const claimed = new Set(reported.flatMap(({ facts }) => facts?.value.facts.claim?.cluster ?? []))
  return {
    differences: reported.flatMap((host) => differencesOf(context, host, restore)),
    unreported: hosts
      .filter((host) => !hasReported(host) && !state.recovery.removedMembers.has(host.id))
      .map(({ name }) => name),
    unknownClusters: [...claimed].filter((name) => !state.clusters.has(name)),
  }
}

/**
 * Builds the recovery report after a database restore: whether automatic actions are paused, and how the
 * hosts differ from the backup.
 */
export const recoveryView = async (
  context: FollowUpDeps & RestoredRecordsDeps & Pick<Context, 'epoch' | 'location'>,
): Promise<CoordinatorRecovery> => {
  const { state, epoch } = context
  const { restore } = state.recovery
  const { since = null, detectedBy = null, confirmed = null, epochSeen = 0 } = restore ?? {}
  const comparison = compare(context, restore)
  const held = since !== null && confirmed === null
  return {
    held,
    since,
    detectedBy,
    confirmed,
    pausedRuns: [...state.recentRuns.values()]
      .flat()
      .filter(({ state }) => state.kind === 'paused' && state.cause === 'database-restore')
      .map(({ id, cluster }) => ({ id, cluster })),
    pausedRollouts: [...state.rollouts.values()]
      .filter(({ state, message }) => state === 'paused' && message?.code === 'rollout.paused.restore')
      .map(({ id, title }) => ({ id, title })),
    removedHosts: [...state.clusters.values()].flatMap((row) =>
      findRemovedMembers(state, row).map(({ said, on }) => ({
        hosts: on.map((id) => hostNameOf(state, id)),
        cluster: row.name,
        said,
      })),
    ),
    records: held ? await restoredRecordsOf(context) : [],
    ...comparison,
    needsPromotion: epochSeen >= epoch,
    ...(await recoveryFollowUps(context)),
    digest: textDigest(canonicalJson({ since, ...comparison })),
  }
}
