import { ADDON_CHARTS, DroverError } from '@drover/protocol'
import * as z from 'zod'
import { formatNameList } from '../../core/kubernetes/drain-blockers.ts'
import {
  type LonghornLists,
  longhornVolumes,
  volumesWithLastReplicaOn,
} from '../../core/kubernetes/longhorn.ts'
import type { HostWriter } from '../../host/host.ts'
import { nullIfUnavailable, readObject } from '../../host/read/kube-objects.ts'
import { LONGHORN_API, readLonghornObjects } from '../../host/read/longhorn.ts'
import type { StepContext } from '../shared/step.ts'
import { poll } from '../../host/poll.ts'

const POLL_MS = 5_000

/** Marks an eviction as Drover's. Its value is what `allowScheduling` was before. */
const EVICTION_ANNOTATION = 'drover/allow-scheduling'

const LonghornNodeSchema = z.object({
  metadata: z.object({ annotations: z.record(z.string(), z.string()).default({}) }),
  spec: z.object({
    allowScheduling: z.boolean().default(false),
    evictionRequested: z.boolean().default(false),
  }),
})

/** A Longhorn node. */
type Target = { readonly namespace: string; readonly node: string }

const readNode = async (host: HostWriter, { namespace, node }: Target) => {
  const path = `${LONGHORN_API}/namespaces/${namespace}/nodes/${node}` as const
  return readObject(host, path, LonghornNodeSchema).catch(nullIfUnavailable)
}

const patchArgs = ({ namespace, node }: Target, patch: object): readonly string[] => [
  'patch',
  'nodes.longhorn.io',
  node,
  `--namespace=${namespace}`,
  '--type=merge',
  `--patch=${JSON.stringify(patch)}`,
]

const stopPatch = (allowScheduling: boolean): object => ({
  metadata: { annotations: { [EVICTION_ANNOTATION]: null } },
  spec: { allowScheduling, evictionRequested: false },
})

/**
 * Asks Longhorn to move all replicas off a node. Returns the reason for a refusal, or an empty string.
 * Longhorn refuses while it syncs its disks.
 */
const requestEviction = async (host: HostWriter, target: Target): Promise<string> => {
  const now = await readNode(host, target)
  if (now === null) return `can't read Longhorn's node ${target.node}`
  if (now.spec.evictionRequested) return ''
  const patch = {
    metadata: { annotations: { [EVICTION_ANNOTATION]: String(now.spec.allowScheduling) } },
    spec: { allowScheduling: false, evictionRequested: true },
  }
  const { code, stderr } = await host.kube.kubectl(patchArgs(target, patch))
  return code === 0 ? '' : stderr.trim().slice(0, 300)
}

const targetOf = ({ replicas: [first] }: LonghornLists, node: string): Target => ({
  namespace: first?.metadata.namespace ?? '',
  node,
})

/** The volumes whose last healthy replica is on a Node; null where the API doesn't answer. */
export const readLastReplicaVolumes = async (
  host: HostWriter,
  node: string,
): Promise<readonly string[] | null> => {
  const lists = await readLonghornObjects(host.kube)
  return lists === null ? null : volumesWithLastReplicaOn(longhornVolumes(lists), node)
}

/** Cancels Drover's eviction request, unless Longhorn is still moving a volume's last replica. */
export const endLonghornEviction = async (host: HostWriter, node: string): Promise<void> => {
  const lists = await readLonghornObjects(host.kube)
  if (lists === null || lists.replicas.length === 0) return
  if (volumesWithLastReplicaOn(longhornVolumes(lists), node).length > 0) return
  const target = targetOf(lists, node)
  const before = (await readNode(host, target))?.metadata.annotations[EVICTION_ANNOTATION]
  if (before !== undefined) await host.kube.kubectl(patchArgs(target, stopPatch(before === 'true')))
}

/** Longhorn refuses the deletion until it has noticed that the Node is gone, and has detached its volumes. */
const DELETE_RETRIES = 12

/**
 * Deletes Longhorn's record of a deleted Node, and its replicas. Longhorn keeps a schedulable node forever,
 * and would refuse the disk of a later host with that name. A node with a volume's last replica stays,
 * because its disk may be recovered. Nothing here fails the step: a broken Longhorn must not block a host's
 * removal.
 */
export const deleteLonghornNode = async (
  host: HostWriter,
  { params: { node }, reportProgress }: StepContext<'node.delete'>,
): Promise<void> => {
  const target = { namespace: ADDON_CHARTS.longhorn.space, node }
  const remove = (...what: readonly string[]) =>
    host.kube.kubectl([
      'delete',
      ...what,
      `--namespace=${target.namespace}`,
      '--ignore-not-found',
      '--wait=false',
    ])
  await poll(host, { intervalMs: POLL_MS, retries: DELETE_RETRIES }, async () => {
    if ((await readNode(host, target)) === null) return true
    const last = await readLastReplicaVolumes(host, node)
    if (last === null) return false
    if (last.length > 0) return true
    await remove('replicas.longhorn.io', `--selector=longhornnode=${node}`)
    await host.kube.kubectl(patchArgs(target, stopPatch(false)))
    const { code } = await remove('nodes.longhorn.io', node)
    if (code !== 0) reportProgress(`Longhorn is releasing its node ${node}`)
    return code === 0
  })
}

/** Why the Node can't be drained yet, and a hint for the timeout error. */
type Obstacle = { readonly reason: string; readonly hint: string }

const tryEviction = async (host: HostWriter, node: string): Promise<Obstacle | null> => {
  const lists = await readLonghornObjects(host.kube)
  if (lists === null)
    return {
      reason: `the API server isn't listing Longhorn's replicas, so ${node} may have a last one`,
      hint: '',
    }
  if (!lists.replicas.some(({ spec }) => spec.nodeID === node)) return null
  // Cordon the Node before counting replicas. Replicas on cordoned Nodes don't count, so two hosts that leave
  // together can't each rely on the other's.
  if ((await host.kube.node(node))?.is !== 'cordoned') {
    const { code, stderr } = await host.kube.kubectl(['cordon', node])
    if (code !== 0) throw new DroverError('step.tool', `couldn't cordon Node ${node}`, { evidence: stderr })
  }
  const target = targetOf(lists, node)
  const refusal = await requestEviction(host, target)
  const last = volumesWithLastReplicaOn(
    longhornVolumes((await readLonghornObjects(host.kube)) ?? lists),
    node,
  )
  if (last.length === 0) return null
  const reason = `${node} has the last healthy Longhorn replica of ${formatNameList(last)}`
  if (refusal !== '')
    return { reason: `${reason}, and its eviction couldn't be requested: ${refusal}`, hint: '' }
  const stop = patchArgs(target, stopPatch(true)).join(' ').replace(/\{.*/, "'$&'")
  return {
    reason: `${reason}, which Longhorn is asked to move to another host`,
    hint: `. The eviction continues; to keep ${node} instead, stop it: kubectl ${stop}`,
  }
}

/**
 * Asks Longhorn to move its replicas off a departing Node, and waits until every volume has a healthy replica
 * elsewhere. It doesn't wait for all replicas to move, because a volume with one on each host has nowhere to
 * put another.
 */
export const evictLonghornReplicas = async (
  host: HostWriter,
  context: StepContext<'node.drain'>,
  deadline: number,
): Promise<void> => {
  await poll(host, { intervalMs: POLL_MS }, async () => {
    const obstacle = await tryEviction(host, context.params.node)
    if (obstacle === null) return true
    if (context.signal.aborted || context.elapsed() >= deadline)
      throw new DroverError('node.last-replica', `${obstacle.reason}${obstacle.hint}`)
    context.reportProgress(obstacle.reason)
    return false
  })
}
