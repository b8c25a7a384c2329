import {
  type CheckResponse,
  HOST_CHECKS,
  type ClusterSpec,
  ClusterSpecSchema,
  explainCheck,
  type HostChecks,
  type HostId,
  type HostView,
  type Role,
  type View,
} from '@drover/protocol'
import {
  runHostChecks,
  type HostCheckResult,
  hasK3sStarted,
} from '../../core/planner/preflight/check-host.ts'
import type { HostRow } from '../../store/hosts.ts'
import { buildPlannerView } from '../../fleet/state/planner-view.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** The spec that a host outside any cluster is checked against: three servers with default settings. */
const DEFAULT_SPEC = ClusterSpecSchema.parse({
  cluster: 'default',
  k3s: { version: 'v1.36.2+k3s1' },
  servers: { count: 3 },
})

const toCheckResponses = ({ code, faults }: HostCheckResult): readonly CheckResponse[] => {
  const { about: options, ...text } = HOST_CHECKS[code]
  const base = { code, about: options, is: null, why: null, fix: null, step: null }
  if (faults === null) return [{ ...base, result: 'unknown' }]
  if (faults.length === 0) return [{ ...base, result: 'ok' }]
  const step = 'step' in text ? String(text.step) : null
  return faults.map(({ level, said: message }) => ({
    ...base,
    ...explainCheck(code, message.args),
    result: level,
    step,
  }))
}

/** What a host is checked against: its role in its cluster, or a role that its join token allows. */
type CheckContext = {
  readonly cluster: string | null
  readonly role: Role
  readonly spec: ClusterSpec
  readonly view: View
  readonly servers: readonly HostView[]
}

const checkContextOf = (state: FleetState, row: HostRow, now: number): CheckContext => {
  const cluster = clusterOfHost(state, row.id)
  if (cluster === null) {
    const view = buildPlannerView(state, { cluster: row.clusterLimit ?? '', hosts: 'all', now })
    return { cluster, role: row.role === 'any' ? 'server' : row.role, spec: DEFAULT_SPEC, view, servers: [] }
  }
  const { name, spec, resolved } = cluster
  const view = buildPlannerView(state, { cluster: name, hosts: 'members', now })
  const servers = Object.entries(view.hosts).flatMap(([id, host]) =>
    resolved.roles[id as HostId] === 'server' ? [host] : [],
  )
  return { cluster: name, role: resolved.roles[row.id] ?? 'server', spec, view, servers }
}

/** Runs the k3s prerequisite checks on a host's last inventory, and builds the API response as of `now` (ms). */
export const hostChecksView = (
  state: FleetState,
  row: HostRow,
  { now, role: requestedRole }: { readonly now: number; readonly role?: Role | undefined },
): HostChecks => {
  const { cluster, spec, view, servers, ...target } = checkContextOf(state, row, now)
  const role = requestedRole ?? target.role
  const base = { host: row.name, role, cluster }
  const host = view.hosts[row.id]
  if (host?.measured === undefined) return { ...base, started: false, seenAt: null, checks: [] }
  const { value: measured, seenAt } = host.measured
  const results = runHostChecks({ host, measured, role, spec, servers })
  return { ...base, started: hasK3sStarted(host), seenAt, checks: results.flatMap(toCheckResponses) }
}
