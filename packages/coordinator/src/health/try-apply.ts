import type { Message, Time } from '@drover/protocol'
import { findUnfinishedRestore } from '../clusters/plans/check-plan-tokens.ts'
import { renumberSpec } from '../core/planner/addresses/renumber-spec.ts'
import { resolveConfig } from '../core/planner/resolve/resolve-config.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { buildPlannerView, type HostScope } from '../fleet/state/planner-view.ts'
import { isHostOnline, memberHostsOf, serverIdsIn } from '../fleet/state/queries.ts'
import { knownMemberListOf } from '../fleet/state/quorum.ts'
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
  const reporting = serverIdsIn(before.roles).filter((id) => view.hosts[id]?.online.value === true)
  const { resolved, findings } = resolveConfig({
    ...renumbered,
    approved,
    view,
    now,
    requests: [],
    open: [],
    waiting: {},
    incarnation: before.incarnation,
    artifacts: before.artifacts,
    followsAddresses: true,
    memberList: knownMemberListOf(state, cluster, at),
    // Where a log ends only decides which server goes first.
    etcdLogs: Object.fromEntries(reporting.map((id) => [id, { term: 0, index: 0 }])),
  })
  return {
    resolved,
    findings: [
      ...findUnfinishedRestore(state, { cluster: name, requests: [] }),
      ...renumbered.findings,
      ...findings,
    ],
  }
}

/**
 * Returns why `drover apply` would be refused. Free hosts can only help, and a large fleet has many to look
 * at.
 */
export const findApplyError = (state: FleetState, cluster: ClusterRow, at: Time): Message | undefined => {
  const errorAmong = (hosts: HostScope): Message | undefined =>
    tryApply(state, cluster, { at, hosts }).findings.find(({ level }) => level === 'fatal')?.said
  return errorAmong('members') && errorAmong('all')
}
