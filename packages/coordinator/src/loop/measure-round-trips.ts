import { randomUUID } from 'node:crypto'
import { type ClusterSpec, datastoreOf, type ForAgent, type HostId, type Settled } from '@drover/protocol'
import type { Context } from '../context.ts'
import { RTT_MS } from '../core/planner/settle/servers-fit.ts'
import { type Among, draft } from './make-forecast.ts'
import { waitUntil } from './wait-until.ts'

/** SSH is open nearly everywhere, and a closed port responds just as quickly. */
const PORTS = [22, 6_443] as const

/** The fastest attempt counts. */
const TRIES = 10

/**
 * A longer round trip may have been measured on a busy machine, so it is measured again before it causes a
 * finding.
 */
const KNOWN_BELOW_US = RTT_MS.note * 1000

type Target = ForAgent<'probe'>['targets'][number]
type Question = { readonly host: HostId; readonly from: string; readonly targets: readonly Target[] }

/**
 * Has a spec's etcd servers measure their round-trip times to each other where those are unknown or high,
 * because etcd's timing is derived from them. Waits a few seconds at most; unanswered probes stay unknown.
 */
export const measureRoundTrips = async (
  context: Context,
  spec: ClusterSpec,
  among?: Among,
): Promise<void> => {
  if (datastoreOf(spec) !== 'etcd') return
  const { roundTrips } = context.world
  const asked = await Promise.all(
    questionsFor(context, draft(context, spec, among)).map((question) => ask(context, question)),
  )
  const ids = asked.flatMap((id) => (id === null ? [] : [id]))
  await waitUntil(context, () => ids.every((id) => !roundTrips.has(id)))
  for (const id of ids) roundTrips.delete(id)
}

const questionsFor = (context: Context, { roles, node }: Settled): readonly Question[] => {
  const servers = (Object.keys(roles) as HostId[]).flatMap((host) =>
    roles[host] === 'server' && node[host] !== undefined ? [{ host, ip: node[host].ip }] : [],
  )
  return servers.flatMap(({ host, ip: from }) => {
    const known = context.world.hosts.get(host)?.inventory.rttUs ?? {}
    const unknown = servers.filter(
      (other) => other.host !== host && (known[other.host] ?? Number.POSITIVE_INFINITY) > KNOWN_BELOW_US,
    )
    return unknown.length === 0
      ? []
      : [{ host, from, targets: unknown.flatMap((other) => PORTS.map((port) => ({ ...other, port }))) }]
  })
}

/** Sends a probe request to a connected host. Returns its id, or null if it couldn't be sent. */
const ask = async ({ hub, world }: Context, { host, from, targets }: Question): Promise<string | null> => {
  const session = hub().session(host)
  if (session?.state !== 'active') return null
  const id = randomUUID()
  world.roundTrips.set(id, host)
  return session.send('probe', { id, from, targets: [...targets], tries: TRIES }).then(
    () => id,
    () => {
      world.roundTrips.delete(id)
      return null
    },
  )
}
