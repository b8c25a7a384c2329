import { hash } from 'node:crypto'
import { type ClusterResponse, type HostId, STALE_AFTER_MS, type Time } from '@drover/protocol'
import { checkBackupProtection } from '../findings/backup-protection.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { POLICY_TASKS } from '../../core/run/purpose.ts'
import { offerKeyOf, patchReleasesOf } from '../../hosts/releases/patch-releases.ts'
import { findPatchRollout } from '../../clusters/auto-patch/release-rollouts.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { backupsOfCluster } from '../../backups/catalog/cluster-backups.ts'
import { validCacheEntry } from '../../system/cache-entry.ts'
import { MAX_RECHECK_INTERVAL_MS, recheckIntervalOf } from '../../fleet/state/recheck-interval.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import { clusterView } from './cluster.ts'
import type { HostRow, StoredFacts } from '../../store/hosts.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { findVolumeProblems } from '../findings/volumes.ts'
import { outageReadingsOf } from '../host-loss/outage-readings.ts'
import { networkChecksOf } from '../../hosts/queries/network-checks.ts'
import { sharedTokensOf } from '../../hosts/orders/secrets/shared-token.ts'
import { uploadErrorsOf, uploadRefusalsOf } from '../../hosts/orders/snapshot-uploads.ts'
import { disconnectTimesOf } from '../../hosts/sessions/flapping.ts'
import { freeSpaceSamplesOf } from '../free-space-samples.ts'
import { drillStateOf } from '../../backups/drills/drill-state.ts'
import { volumeStatesOf } from '../../backups/volumes/volume-state.ts'
import { etcdDefragsOf } from '../../clusters/etcd/defrag-state.ts'
import { clusterActivityOf } from '../../fleet/state/activity.ts'

// A cluster is steady while no run has touched it lately and all its hosts report on time. Its view and
// conditions then depend on what the hosts report, and not on when.
import { formerMembersOf } from '../../fleet/state/replaced-hosts.ts'
import { policyHold } from '../../fleet/state/holds.ts'
import { osRunsOf } from '../findings/os-updates.ts'

/** A run excuses faults for up to two minutes after its end. This adds a minute as a margin. */
const AFTER_RUN_MS = 180_000
/** The limit of the condition ClockSynchronized is a multiple of this. */
const CLOCK_STEP_MS = 10_000

/**
 * A digest of what a server reports about the whole cluster. Views take this data from the newest server
 * report.
 */
const opinionOf = memoizeByIdentity(({ cluster, facts: { etcd } }: StoredFacts['value']): string =>
  hash('sha256', JSON.stringify([cluster, etcd?.leader, etcd?.members]), 'base64'),
)

const isAtRest = (state: FleetState, { name }: ClusterRow, now: Time): boolean => {
  const run = state.runs.get(name)
  return run === undefined || now - (run.endedAt ?? now) >= AFTER_RUN_MS
}

const freshFactsOf = (state: FleetState, host: HostRow, now: Time): StoredFacts | null =>
  host.facts !== null && now - host.facts.seenAt <= STALE_AFTER_MS.host && isHostOnline(state, host)
    ? host.facts
    : null

const clockStepOf = ({ live }: FleetState, id: HostId): number | null => {
  const offset = live.get(id)?.clockOffsetMs ?? null
  return offset === null ? null : Math.trunc(offset / CLOCK_STEP_MS)
}

/**
 * Lists what a steady cluster's hosts contribute to its view and conditions, without the times of their
 * reports. Returns null if the cluster isn't steady at `now`, or the fleet is too small to need this.
 */
const steadySourcesOf = (state: FleetState, cluster: ClusterRow, now: Time): readonly unknown[] | null => {
  if (recheckIntervalOf(state) === 0 || !isAtRest(state, cluster, now)) return null
  const { roles } = cluster.resolved
  const sources: unknown[] = []
  const reports: StoredFacts[] = []
  for (const id of Object.keys(roles) as HostId[]) {
    const host = state.hosts.get(id)
    const facts = host === undefined ? null : freshFactsOf(state, host, now)
    if (host === undefined || facts === null) return null
    const { name, state: admission, labels, findings, capability, agentVersion, inventory } = host
    sources.push(name, admission, labels, findings, capability, agentVersion, inventory.sections)
    sources.push(facts.value, clockStepOf(state, id))
    if (roles[id] === 'server') reports.push(facts)
  }
  // The order of the reports changes these digests only while the servers disagree.
  for (const { value } of reports.toSorted((a, b) => b.seenAt - a.seenAt)) sources.push(opinionOf(value))
  return sources
}

type ViewOptions = Parameters<typeof clusterView>[2]

const rowsOf = ({ hosts, live }: FleetState, ids: readonly string[]): readonly unknown[] =>
  ids.flatMap((id) => [hosts.get(id as HostId), live.get(id as HostId)])

/** The number of backups that a grace period holds changes with the backups. */
const graceSourcesOf = (state: FleetState, { uid }: ClusterRow): readonly unknown[] => {
  const periods = state.gracePeriods.get(uid)
  return [periods, periods && volumeStatesOf(state).get(uid)?.backups]
}

/**
 * Lists every input of a cluster's view. They are never mutated in place, so they can be compared by
 * identity. `steady` stands in for those that change with every report or with time alone.
 */
const sourcesOf = (
  state: FleetState,
  cluster: ClusterRow,
  { pending, now, steady }: ViewOptions & { readonly steady: readonly unknown[] | null },
): readonly unknown[] => {
  const { roles, lost } = cluster.resolved
  const members = Object.keys(roles) as HostId[]
  const offerKey = offerKeyOf(cluster.spec.k3s)
  const patchRollout = findPatchRollout(state, patchReleasesOf(state).offers.get(offerKey)?.release?.version)
  const sources: unknown[] = [
    cluster,
    pending,
    state.plans.get(cluster.name),
    state.waiting.get(cluster.name),
    state.runs.get(cluster.name),
    state.shutdowns.get(cluster.uid),
    clusterActivityOf(state, cluster.name),
    networkChecksOf(state).get(cluster.name),
    outageReadingsOf(state).get(cluster.name)?.outage,
    uploadErrorsOf(state).get(cluster.name),
    sharedTokensOf(state).get(cluster.name),
    backupsOfCluster(state, cluster),
    ...graceSourcesOf(state, cluster),
    drillStateOf(state).records.get(cluster.uid),
    etcdDefragsOf(state).get(cluster.name),
    patchReleasesOf(state).checkedAt.has(offerKey) && patchReleasesOf(state).offers.get(offerKey),
    patchRollout && `${patchRollout.id} ${patchRollout.state}`,
    state.recentRuns.get(cluster.name),
    ...POLICY_TASKS.map(
      (task) => policyFailure(state, task, cluster.name) ?? policyHold(state, task, cluster.name),
    ),
    osRunsOf(state).get(cluster.name),
    ...rowsOf(state, [...Object.keys(lost ?? {}), ...formerMembersOf(state, cluster).map(({ id }) => id)]),
  ]
  for (const id of members)
    sources.push(
      state.scheduledJobs.get(id),
      uploadRefusalsOf(state).get(id),
      disconnectTimesOf(state).get(id),
      freeSpaceSamplesOf(state).get(id),
      state.k3sChanges.get(id),
    )
  if (steady !== null) return sources.concat(steady)
  // The backup findings depend on the whole fleet's copies and on time, so the findings themselves are
  // compared.
  const protection = JSON.stringify(checkBackupProtection(state, cluster, now).findings)
  const volumes = JSON.stringify(findVolumeProblems(state, cluster, now))
  return sources.concat(protection, volumes, rowsOf(state, members))
}

/** Returns when (ms) the members' reports go stale. */
const staleTimesOf = ({ hosts }: FleetState, { resolved: { roles } }: ClusterRow): readonly number[] =>
  Object.keys(roles).map((id) => (hosts.get(id as HostId)?.facts?.seenAt ?? 0) + STALE_AFTER_MS.host + 1)

/**
 * A cached {@link clusterView}. It returns the same object while the cluster is unchanged, so polling a list
 * of thousands is cheap. The members' `seenAt` may be out of date; {@link withReportTimes} corrects them.
 */
export const cachedClusterView = (
  state: FleetState,
  cluster: ClusterRow,
  { now, pending }: ViewOptions,
): ClusterResponse => {
  const { view: known } = state.cache
  const steady = steadySourcesOf(state, cluster, now)
  const sources = sourcesOf(state, cluster, { now, pending, steady })
  const cached = validCacheEntry(known.get(cluster.name), sources, now)
  if (cached !== null) return cached.made
  const view = clusterView(state, cluster, { now, pending })
  const deadlines = [
    ...(steady === null ? staleTimesOf(state, cluster) : [now + recheckIntervalOf(state)]),
    ...view.schedules.map(({ nextAt }) => nextAt ?? Infinity),
  ]
  const to = Math.min(now + MAX_RECHECK_INTERVAL_MS, ...deadlines.filter((at) => at > now))
  known.set(cluster.name, { sources, from: now, to, made: view, isSteady: steady !== null })
  return view
}

/** Whether a cached view is that of a steady cluster, and so lasts across reports that change nothing. */
export const isSteadyView = ({ cache }: FleetState, view: ClusterResponse): boolean => {
  const entry = cache.view.get(view.name)
  return entry?.made === view && entry.isSteady
}

/** Returns a cached view with the times of the members' latest reports. */
export const withReportTimes = (
  state: FleetState,
  cluster: ClusterRow,
  view: ClusterResponse,
): ClusterResponse => {
  if (!isSteadyView(state, view)) return view
  const times = new Map<string | null, number | undefined>(
    memberHostsOf(state, cluster.resolved.roles).map(({ name, facts }) => [name, facts?.seenAt]),
  )
  const update = <T extends { readonly host: string | null; readonly seenAt: number | null }>(member: T): T =>
    member.seenAt === null ? member : { ...member, seenAt: times.get(member.host) ?? member.seenAt }
  const { members, etcd } = view
  return {
    ...view,
    members: members.map(update),
    etcd: etcd && { ...etcd, members: etcd.members.map(update) },
  }
}
