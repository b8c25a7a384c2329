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
import { hasNewNodeAddress } from '../../fleet/state/new-addresses.ts'
import { finding } from '../../core/planner/finding.ts'
import { notice, warning } from './levels.ts'
import { agentsSkippedBy } from '../../core/run/run.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import { plannerFactsOf } from '../../fleet/state/planner-view.ts'
import type { FleetState, HostConnection } from '../../fleet/state/fleet-state.ts'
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
  const blocked = policyFailure(state, 'catch-up', name)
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

/** Returns the connections of the members that went away or came back after the cluster's last change. */
const outagesSinceChange = ({ live, specRuns }: FleetState, cluster: ClusterRow): readonly HostConnection[] =>
  (Object.keys(cluster.resolved.roles) as HostId[])
    .flatMap((id) => live.get(id) ?? [])
    .filter(({ onlineAt }) => onlineAt > (specRuns.get(cluster.name)?.endedAt ?? Infinity))

/**
 * Reports each host whose pods haven't recovered after its upgrade. This is needed because an upgrade ends
 * without waiting for the last host's pods.
 */
export const findUnrecoveredPods = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): readonly Finding[] => {
  // A reboot, drain or power cut soon after the upgrade stops pods too.
  if (!mayGoAhead(state, cluster.name, 'needs-rest')) return []
  const outages = outagesSinceChange(state, cluster)
  if (outages.some(({ onlineAt }) => now - onlineAt < SETTLING_MS)) return []
  const isMemberOff = outages.some(({ online }) => !online)
  // An upgrade waits for the packaged Deployments. A later change, such as a replacement, ends while they start.
  const isSettling = now - (state.specRuns.get(cluster.name)?.endedAt ?? -Infinity) < SETTLING_MS
  return memberHostsOf(state, cluster.resolved.roles).flatMap(({ id, name, facts }): Finding[] => {
    // A host that stays off explains its own pods and a Deployment's missing replica, but no other host's pod.
    const isExplained = (pod: string): boolean =>
      pod.startsWith(LATE_DEPLOYMENT_PREFIX) ? isMemberOff || isSettling : isMemberOff && isOffline(state, id)
    const pods = (facts?.value.facts.latePods ?? []).filter((pod) => !isExplained(pod))
    const message = createMessage('finding.late-pods', { host: name, pods: pods.join(', ') })
    return pods.length === 0 ? [] : [finding('asks', message, [id])]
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
