import {
  API_PORT,
  type ClusterSpec,
  datastoreOf,
  type HostId,
  type ResolvedConfig,
  type ToAgentBody,
  type ToCoordinatorBody,
} from '@drover/protocol'
import { SERVER_RTT_LIMITS_MS } from '../../core/planner/resolve/check-server-set.ts'
import { previewResolvedConfig } from './resolve-spec.ts'
import type { HostScope } from '../../fleet/state/planner-view.ts'
import { withTargetRoles } from '../../core/planner/cluster-state/role-changes.ts'
import type { CommitDeps, OperationDeps } from '../../fleet/context.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import { probePorts } from '../../hosts/queries/query-host.ts'
import { commit } from '../../fleet/commit.ts'
import type { HostRow } from '../../store/hosts.ts'

type ProbeResults = ToCoordinatorBody<'probed'>['results']

/**
 * Stores in a host's inventory how long its connections to other hosts took. The shortest connect time to a
 * host is the best estimate of the round-trip time.
 */
export const recordRoundTrips = async (
  context: CommitDeps,
  from: HostId,
  results: ProbeResults,
): Promise<void> => {
  const row = context.state.hosts.get(from)
  const times = new Map<HostId, number>()
  for (const { host, connectUs } of results)
    if (connectUs !== null) times.set(host, Math.min(connectUs, times.get(host) ?? connectUs))
  if (row === undefined || times.size === 0) return
  const updated: HostRow = {
    ...row,
    inventory: { ...row.inventory, rttUs: { ...row.inventory.rttUs, ...Object.fromEntries(times) } },
  }
  await commit(context, { hosts: [updated] })
}

/**
 * The ports used to time a TCP connect. SSH is open nearly everywhere, and a closed port responds just as
 * quickly.
 */
const PORTS = [22, API_PORT] as const

/** Connection attempts per target. The fastest one is taken as the round-trip time. */
const TRIES = 10

/**
 * A longer round trip may have been measured on a busy machine, so it is measured again before it causes a
 * finding.
 */
const REMEASURE_ABOVE_US = SERVER_RTT_LIMITS_MS.note * 1000

type ProbeRequest = { readonly host: HostId } & Pick<ToAgentBody<'probe'>, 'from' | 'targets'>

/**
 * Has a spec's etcd servers measure their round-trip times to each other where those are unknown or high,
 * because etcd's timing is derived from them. Waits a few seconds at most; unanswered probes stay unknown.
 */
export const measureRoundTrips = async (
  context: OperationDeps,
  spec: ClusterSpec,
  among?: HostScope,
): Promise<void> => {
  if (datastoreOf(spec) !== 'etcd') return
  const requests = probeRequestsFor(context, withTargetRoles(previewResolvedConfig(context, spec, among)))
  await Promise.all(
    requests.map(async ({ host, ...body }) => {
      const results = await probePorts(context, host, { ...body, tries: TRIES })
      const known = results.filter((result) => context.state.hosts.has(result.host))
      if (known.length > 0) await context.withLock(() => recordRoundTrips(context, host, known))
    }),
  )
}

const probeRequestsFor = (
  context: OperationDeps,
  { roles, node }: ResolvedConfig,
): readonly ProbeRequest[] => {
  const servers = serverIdsIn(roles).flatMap((host) =>
    node[host] === undefined ? [] : [{ host, ip: node[host].ip }],
  )
  return servers.flatMap(({ host, ip: from }) => {
    const known = context.state.hosts.get(host)?.inventory.rttUs ?? {}
    const unknown = servers.filter(
      (other) => other.host !== host && (known[other.host] ?? Number.POSITIVE_INFINITY) > REMEASURE_ABOVE_US,
    )
    return unknown.length === 0
      ? []
      : [{ host, from, targets: unknown.flatMap((other) => PORTS.map((port) => ({ ...other, port }))) }]
  })
}
