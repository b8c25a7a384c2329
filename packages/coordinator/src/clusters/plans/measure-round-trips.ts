import { randomUUID } from 'node:crypto'
import {
  type ClusterSpec,
  datastoreOf,
  type ToAgentBody,
  type HostId,
  type ResolvedConfig,
} from '@drover/protocol'
import type { Context, PlanningDeps } from '../../fleet/context.ts'
import { SERVER_RTT_LIMITS_MS } from '../../core/planner/resolve/check-server-set.ts'
import { type HostScope, previewResolvedConfig } from './create-plan.ts'
import { waitUntil } from '../../fleet/wait-until.ts'
import { withTargetRoles } from '../../core/planner/cluster-state/role-changes.ts'

type Deps = PlanningDeps & Pick<Context, 'hostWaitTimeoutMs' | 'hub'>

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

type Target = ToAgentBody<'probe'>['targets'][number]
type ProbeRequest = { readonly host: HostId; readonly from: string; readonly targets: readonly Target[] }

/**
 * Has a spec's etcd servers measure their round-trip times to each other where those are unknown or high,
 * because etcd's timing is derived from them. Waits a few seconds at most; unanswered probes stay unknown.
 */
export const measureRoundTrips = async (
  context: Deps,
  spec: ClusterSpec,
  among?: HostScope,
): Promise<void> => {
  if (datastoreOf(spec) !== 'etcd') return
  const { roundTrips } = context.state
  const sent = await Promise.all(
    probeRequestsFor(context, withTargetRoles(previewResolvedConfig(context, spec, among))).map((request) =>
      sendProbe(context, request),
    ),
  )
  const ids = sent.flatMap((id) => (id === null ? [] : [id]))
  await waitUntil(context, () => ids.every((id) => !roundTrips.has(id)))
  for (const id of ids) roundTrips.delete(id)
}

const probeRequestsFor = (context: Deps, { roles, node }: ResolvedConfig): readonly ProbeRequest[] => {
  const servers = (Object.keys(roles) as HostId[]).flatMap((host) =>
    roles[host] === 'server' && node[host] !== undefined ? [{ host, ip: node[host].ip }] : [],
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

/** Sends a probe request to a connected host. Returns its id, or null if it couldn't be sent. */
const sendProbe = async (
  { hub, state }: Deps,
  { host, from, targets }: ProbeRequest,
): Promise<string | null> => {
  const session = hub().session(host)
  if (session?.state !== 'active') return null
  const id = randomUUID()
  state.roundTrips.set(id, host)
  return session.send('probe', { id, from, targets: [...targets], tries: TRIES }).then(
    () => id,
    () => {
      state.roundTrips.delete(id)
      return null
    },
  )
}
