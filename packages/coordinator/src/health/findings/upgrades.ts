import {
  createMessage,
  DAY_MS,
  endOfLifeOf,
  type Finding,
  type HostId,
  LATE_DEPLOYMENT_PREFIX,
  type Time,
} from '@drover/protocol'
import { formatNameList, formatUtcDate } from '@drover/protocol/summary'
import { SETTLING_MS } from '../../core/run/absence.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { policyHold } from '../../fleet/state/holds.ts'
import { hasNewNodeAddress } from '../../fleet/state/new-addresses.ts'
import { finding } from '../../core/planner/finding.ts'
import { notice, warning } from './levels.ts'
import { agentsSkippedBy } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isOffline, memberHostsOf } from '../../fleet/state/queries.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { preparationsOf, stoppedDownloadOf } from '../../hosts/releases/preparations.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'

/** Returns the hosts that were skipped by the last run that applied a cluster's spec. */
export const hostsSkippedByLastRun = (
  { specRuns, hosts }: FleetState,
  cluster: string,
): readonly HostRow[] => {
  const run = specRuns.get(cluster)
  return run === undefined ? [] : agentsSkippedBy(run).flatMap((id) => hosts.get(id) ?? [])
}

/**
 * Reports each host that missed the last plan execution because it was unreachable. This is informational,
 * unless the host is back and Drover can't update it automatically. A host with a new address has a finding
 * of its own.
 */
export const findSkippedHosts = (
  state: FleetState,
  { name, spec, resolved }: ClusterRow,
): readonly Finding[] => {
  const blocked = policyFailure(state, 'catch-up', name) ?? policyHold(state, 'catch-up', name)
  const hosts = hostsSkippedByLastRun(state, name).filter((host) => !hasNewNodeAddress(resolved, host))
  return hosts.map((host): Finding => {
    if (blocked !== undefined && state.live.get(host.id)?.online === true)
      return warning('finding.catch-up-blocked', { host: host.name, cluster: name, why: blocked }, [host.id])
    const { k3s, binary } = plannerFactsOf(host).own
    const args = {
      host: host.name,
      cluster: name,
      have: k3s?.runs ?? binary?.version ?? '?',
      want: spec.k3s.version,
    }
    return notice('finding.missed-turn', args, [host.id])
  })
}

const hostsAwaitingUpgrade = (state: FleetState, { name, resolved, spec }: ClusterRow): readonly HostId[] => {
  const wait = state.plans.get(name)?.waits.find(({ reason }) => reason.code === 'wait.window')
  if (wait !== undefined) return wait.on
  // Nothing waits while the window is open, but an upgrade without a run doesn't start either.
  if (state.specRuns.get(name)?.state.kind !== 'superseded' || spec.upgrade?.window === undefined) return []
  return memberHostsOf(state, resolved.roles)
    .filter((host) => (plannerFactsOf(host).own.k3s?.runs ?? spec.k3s.version) !== spec.k3s.version)
    .map(({ id }) => id)
}

/**
 * Reports an upgrade that waits for its window but has no run, because that was cancelled or replaced. Agents
 * that a run skipped aren't reported, because they get a run of their own.
 */
export const findUnscheduledUpgrade = (state: FleetState, cluster: ClusterRow): Finding[] => {
  const { runs, specRuns } = state
  const { name, spec } = cluster
  const run = specRuns.get(name)
  if (run === undefined || runs.get(name)?.state.kind !== 'done' || agentsSkippedBy(run).length > 0) return []
  const behind = hostsAwaitingUpgrade(state, cluster)
  if (behind.length === 0) return []
  return [warning('finding.upgrade-unscheduled', { cluster: name, version: spec.k3s.version }, behind)]
}

/** Whether a member has gone away or come back a moment ago, and after the cluster's last change. */
const hasRecentOutage = ({ live, specRuns }: FleetState, cluster: ClusterRow, now: Time): boolean => {
  const since = Math.max(specRuns.get(cluster.name)?.endedAt ?? Infinity, now - SETTLING_MS)
  return Object.keys(cluster.resolved.roles).some((id) => (live.get(id as HostId)?.onlineAt ?? 0) > since)
}

/**
 * Reports each host whose pods haven't recovered after its upgrade, which ends without waiting for the last
 * host's pods. It does wait for the packaged Deployments, so those aren't reported.
 */
export const findUnrecoveredPods = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): readonly Finding[] => {
  // A reboot, drain or power cut soon after the upgrade stops pods too.
  if (!mayGoAhead(state, cluster.name, 'needs-rest') || hasRecentOutage(state, cluster, now)) return []
  return memberHostsOf(state, cluster.resolved.roles).flatMap(({ id, name, facts }): Finding[] => {
    const pods = (facts?.value.facts.latePods ?? []).filter((pod) => !pod.startsWith(LATE_DEPLOYMENT_PREFIX))
    const message = createMessage('finding.late-pods', { host: name, pods: pods.join(', ') })
    return pods.length === 0 || isOffline(state, id) ? [] : [finding('asks', message, [id])]
  })
}

const NOTICE_MS = 90 * DAY_MS
const URGENT_MS = 30 * DAY_MS

/** Reports a cluster whose k3s minor version has reached, or will soon reach, its end of life. */
export const findK3sEndOfLife = ({ name, spec }: ClusterRow, now: Time): readonly Finding[] => {
  const at = endOfLifeOf(spec.k3s.version)
  if (at === null || at > now + NOTICE_MS) return []
  const [line = '', minor = ''] = /^v\d+\.(\d+)/.exec(spec.k3s.version) ?? []
  const message = createMessage('finding.line-ends', {
    cluster: name,
    line,
    date: formatUtcDate(at),
    next: `v1.${String(Number(minor) + 1)}`,
  })
  return [finding(at < now + URGENT_MS ? 'asks' : 'note', message)]
}

/** It follows from the run itself, so that the run's first alert has it. */
export const findRepeatedDownload = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const stopped = stoppedDownloadOf(state, cluster)
  if (stopped === null || stopped.downloads.size === 0 || isDbRestoreUnconfirmed(state)) return []
  const results = preparationsOf(state).get(cluster.name)?.results.values() ?? []
  if ([...results].some((result) => result.state === 'denied')) return []
  return [notice('finding.download-repeated', { version: cluster.spec.k3s.version, run: stopped.stoppedRun })]
}

/**
 * Reports how far the next upgrade is downloaded. A failure becomes a warning once it has been repeated. It
 * belongs to no condition, so it never keeps the upgrade from starting.
 */
export const findUpgradePreparation = (state: FleetState, { name }: ClusterRow): readonly Finding[] => {
  const preparation = preparationsOf(state).get(name)
  if (preparation === undefined || preparation.downloads.size === 0 || preparation.stoppedRun !== undefined)
    return []
  const { version, downloads } = preparation
  const results = [...preparation.results].filter(([host]) => downloads.has(host))
  const failures = results.flatMap(([host, result]) =>
    result.state === 'failed' ? [{ host, ...result }] : [],
  )
  const problems = [...Map.groupBy(failures, ({ why }) => why)].map(([why, alike]) => {
    const ids = alike.map(({ host }) => host)
    const hosts = formatNameList(ids.map((id) => hostNameOf(state, id)))
    const level = alike.some(({ at, since }) => at > since) ? 'asks' : 'note'
    return finding(level, createMessage('finding.preparation-failed', { version, hosts, why }), ids)
  })
  const prepared = results.filter(([, result]) => result.state === 'prepared').length
  const progress = createMessage('finding.upgrade-prepared', { version, prepared, total: downloads.size })
  return [...problems, finding('note', progress)]
}
