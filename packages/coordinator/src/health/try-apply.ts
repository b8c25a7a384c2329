import type { Finding, Message, Time } from '@drover/protocol'
import { findRestoreConflicts } from '../clusters/plans/restore-conflicts.ts'
import { renumberSpec } from '../core/planner/addresses/renumber-spec.ts'
import { withLostHosts } from '../core/planner/membership/replace-host-lost-hosts.ts'
import { planRound } from '../core/planner/plan-round.ts'
import { resolveConfig } from '../core/planner/resolve/resolve-config.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { buildPlannerView, type HostScope } from '../fleet/state/planner-view.ts'
import { isHostOnline, memberHostsOf } from '../fleet/state/queries.ts'
import { quorumOfCluster } from '../fleet/state/quorum.ts'
import type { ClusterRow } from '../store/clusters.ts'

/** Resolves the approved spec as `drover apply` would, but from the hosts' last reports. */
export const tryApply = (
  state: FleetState,
  cluster: ClusterRow,
  { at, hosts }: { readonly at: Time; readonly hosts: HostScope },
) => {
  const { name, spec: approved, resolved: before } = cluster
  const online = memberHostsOf(state, before.roles).filter((host) => isHostOnline(state, host))
  // A real plan asks for new inventories, so their age is no obstacle.
  const now = Math.min(at, ...online.flatMap(({ inventory }) => Object.values(inventory.seenAt)))
  const view = buildPlannerView(state, { cluster: name, hosts, now })
  const renumbered = renumberSpec({ spec: approved, approved, previous: before, view, now })
  const reporting = Object.entries(view.hosts).flatMap(([id, host]) => (host.online.value ? [id] : []))
  const input = { spec: renumbered.spec, view, now, requests: [], open: [], waiting: {} }
  const { resolved, findings } = resolveConfig({
    ...renumbered,
    ...input,
    approved,
    incarnation: before.incarnation,
    artifacts: before.artifacts,
    followsAddresses: true,
    quorum: quorumOfCluster(state, cluster, at),
    // Where a log ends only decides which server goes first.
    etcdLogs: Object.fromEntries(reporting.map((id) => [id, { term: 0, index: 0 }])),
  })
  return {
    ...input,
    resolved: { ...resolved, ...(before.secrets && { secrets: before.secrets }) },
    findings: [
      ...findRestoreConflicts(state, { cluster: name, resolved, requests: [] }),
      ...renumbered.findings,
      ...findings,
    ],
  }
}

const isFatal = ({ level }: Finding): boolean => level === 'fatal'

/**
 * Returns why `drover apply` would be refused, by its preflight checks and its first steps. Free hosts can
 * only help, and a large fleet has many to look at.
 */
export const findApplyError = (state: FleetState, cluster: ClusterRow, at: Time): Message | undefined => {
  const errorAmong = (hosts: HostScope): Message | undefined => {
    const { findings, ...input } = tryApply(state, cluster, { at, hosts })
    return (findings.find(isFatal) ?? planRound(withLostHosts(input)).findings.find(isFatal))?.said
  }
  return errorAmong('members') && errorAmong('all')
}
