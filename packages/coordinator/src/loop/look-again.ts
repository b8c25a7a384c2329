import type { ClusterSpec, HostId } from '@drover/protocol'
import type { Context } from '../context.ts'
import { type Among, draft, draftMembers } from './make-forecast.ts'
import { hearServers } from './hear-servers.ts'
import { waitUntil } from './wait-until.ts'

/**
 * Requests a fresh inventory from those hosts that are connected, and waits a few seconds at most. A host
 * that doesn't respond keeps its last inventory.
 */
export const lookAgainAt = async (context: Context, ids: readonly HostId[]): Promise<void> => {
  const asked = context.now()
  const hosts = ids.filter((id) => seenAt(context, id) < asked)
  const answers = await Promise.all(hosts.map((id) => ask(context, id)))
  const waiting = hosts.filter((_, index) => answers[index] === true)
  await waitUntil(context, () => waiting.every((id) => seenAt(context, id) >= asked))
}

/** Requests a fresh inventory from those hosts that are connected, without waiting. */
export const askToLook = async (context: Context, ids: readonly HostId[]): Promise<void> =>
  void (await Promise.all(ids.map((id) => ask(context, id))))

/**
 * Refreshes the connected hosts that a spec would install k3s on, and the facts of its etcd servers. Ports,
 * disk space and quorum are then evaluated on current data.
 */
export const lookAgain = async (context: Context, spec: ClusterSpec, among?: Among): Promise<void> =>
  void (await Promise.all([
    lookAgainAt(context, [...draftMembers(context, spec, among), ...replicaReporters(context, spec, among)]),
    hearServers(context, spec.cluster),
  ]))

/**
 * Returns the servers if a host would leave a cluster that runs Longhorn, because they report where the
 * replicas are.
 */
const replicaReporters = (context: Context, spec: ClusterSpec, among?: Among): readonly HostId[] => {
  const { clusters, hosts } = context.world
  const cluster = clusters.get(spec.cluster)
  if (cluster === undefined) return []
  const { roles } = cluster.settled
  const servers = (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server')
  const hasLonghorn =
    cluster.spec.addons?.some(({ name }) => name === 'longhorn') === true ||
    servers.some((id) => hosts.get(id)?.inventory.sections.state?.traits?.longhornVolumes !== undefined)
  return hasLonghorn && (draft(context, spec, among).leaving ?? []).length > 0 ? servers : []
}

const seenAt = ({ world }: Context, id: HostId): number => world.hosts.get(id)?.inventory.seenAt['state'] ?? 0

const ask = async (context: Context, id: HostId): Promise<boolean> => {
  const session = context.hub().session(id)
  if (session === undefined || session.state !== 'active') return false
  return session.send('inventory.refresh', {}).then(
    () => true,
    () => false,
  )
}
