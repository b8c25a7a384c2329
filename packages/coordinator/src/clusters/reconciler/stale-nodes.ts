import type { PlannerInput } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { isSnapshotRestored, restoreRequestOf } from '../../core/planner/requests.ts'
import { type HostRow, readHosts } from '../../store/hosts.ts'
import { nodesWithoutHost } from '../../fleet/state/hostless-nodes.ts'
import { removedHostName } from '../../fleet/state/removed-host-name.ts'

/**
 * A host with a k3s that Drover didn't install may have been joined by hand, so Drover must not delete its
 * Node.
 */
const hasOwnK3s = ({ inventory, facts }: HostRow): boolean =>
  (inventory.sections.state?.foreignK3s.length ?? 0) > 0 && (facts?.value.facts.claim ?? null) === null

const isNamed = ({ id, name: stored }: HostRow, name: string): boolean =>
  stored === name || stored === removedHostName({ id, name })

/** The spec may no longer have a former member's `nodeName`, which is usually its full hostname. */
const hadNode = ({ spec: { nodes = {} } }: PlannerInput, host: HostRow, node: string): boolean =>
  isNamed(host, node) ||
  (node.includes('.') && host.hostname.toLowerCase() === node) ||
  Object.entries(nodes).some(([name, { nodeName }]) => nodeName === node && isNamed(host, name))

/**
 * Adds to the planner's input the Nodes that a restore brought back for hosts that are no longer members,
 * including removed hosts. Nodes of machines that Drover never knew are left alone.
 */
export const withStaleNodes = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  input: PlannerInput,
): Promise<PlannerInput> => {
  const cluster = state.clusters.get(input.spec.cluster)
  if (cluster === undefined || restoreRequestOf(input) === undefined || !isSnapshotRestored(input))
    return input
  const nodes = nodesWithoutHost(state, cluster)
  if (nodes.length === 0) return input
  const hosts = (await readHosts(db)).toSorted((a, b) => b.enrolledAt - a.enrolledAt)
  const staleNodes = nodes.flatMap(({ name, etcdIsVoter }) => {
    const stored = hosts.find(
      (host) => input.settled.roles[host.id] === undefined && hadNode(input, host, name),
    )
    if (stored === undefined || hasOwnK3s(state.hosts.get(stored.id) ?? stored)) return []
    return [{ host: stored.id, node: name, role: etcdIsVoter === undefined ? 'agent' : 'server' } as const]
  })
  return { ...input, staleNodes }
}
