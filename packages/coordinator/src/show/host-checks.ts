import {
  type CheckShown,
  CHECKS,
  type ClusterSpec,
  ClusterSpecSchema,
  explainCheck,
  type HostChecks,
  type HostId,
  type HostView,
  type Role,
  type View,
} from '@drover/protocol'
import { checkHost, type CheckResult, hasStarted } from '../core/planner/findings/check-host.ts'
import type { HostRow } from '../store/hosts.ts'
import { viewOf } from '../world/view.ts'
import { clusterOf, type World } from '../world/world.ts'

/** The spec that a host outside any cluster is checked against: three servers with default settings. */
const DEFAULTS = ClusterSpecSchema.parse({
  cluster: 'default',
  k3s: { version: 'v1.36.2+k3s1' },
  servers: { count: 3 },
})

const asShown = ({ code, faults }: CheckResult): readonly CheckShown[] => {
  const { about, ...text } = CHECKS[code]
  const shown = { code, about, is: null, why: null, fix: null, step: null }
  if (faults === null) return [{ ...shown, result: 'unknown' }]
  if (faults.length === 0) return [{ ...shown, result: 'ok' }]
  const step = 'step' in text ? String(text.step) : null
  return faults.map(({ level, said }) => ({
    ...shown,
    ...explainCheck(code, said.args),
    result: level,
    step,
  }))
}

/** What a host is checked against: its role in its cluster, or a role that its join token allows. */
type Place = {
  readonly cluster: string | null
  readonly role: Role
  readonly spec: ClusterSpec
  readonly view: View
  readonly servers: readonly HostView[]
}

const placeOf = (world: World, row: HostRow, now: number): Place => {
  const cluster = clusterOf(world, row.id)
  if (cluster === null) {
    const view = viewOf(world, { cluster: row.clusterLimit ?? '', hosts: 'all', now })
    return { cluster, role: row.role === 'any' ? 'server' : row.role, spec: DEFAULTS, view, servers: [] }
  }
  const { name, spec, settled } = cluster
  const view = viewOf(world, { cluster: name, hosts: 'members', now })
  const servers = Object.entries(view.hosts).flatMap(([id, host]) =>
    settled.roles[id as HostId] === 'server' ? [host] : [],
  )
  return { cluster: name, role: settled.roles[row.id] ?? 'server', spec, view, servers }
}

/**
 * Runs the k3s prerequisite checks on a host's last inventory, and builds the API response as of `now` (ms).
 */
export const showHostChecks = (
  world: World,
  row: HostRow,
  { now, role: asked }: { readonly now: number; readonly role?: Role | undefined },
): HostChecks => {
  const { cluster, spec, view, servers, ...place } = placeOf(world, row, now)
  const role = asked ?? place.role
  const shown = { host: row.name, role, cluster }
  const host = view.hosts[row.id]
  if (host?.measured === undefined) return { ...shown, started: false, seenAt: null, checks: [] }
  const { value: measured, seenAt } = host.measured
  const results = checkHost({ host, measured, role, spec, servers })
  return { ...shown, started: hasStarted(host), seenAt, checks: results.flatMap(asShown) }
}
