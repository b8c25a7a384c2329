import {
  type ClusterSpec,
  datastoreOf,
  type ToAgentBody,
  type HostId,
  type ResolvedConfig,
} from '@drover/protocol'
import { SERVER_RTT_LIMITS_MS } from '../../core/planner/resolve/check-server-set.ts'
import { type HostScope, previewResolvedConfig } from './create-plan.ts'
import { withTargetRoles } from '../../core/planner/cluster-state/role-changes.ts'
import { recordRoundTrips } from '../reconciler/record-round-trips.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { serverIdsIn } from '../../fleet/state/fleet-state.ts'
import { probePorts } from '../../hosts/queries/query-host.ts'

/**
 * The ports used to time a TCP connect. SSH is open nearly everywhere, and a closed port responds just as
 * quickly.
 */
const PORTS = [22, 6_443] as const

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
