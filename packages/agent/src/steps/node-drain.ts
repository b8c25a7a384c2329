import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import {
  describeBlockedPods,
  describeForcedDrain,
  DRAIN_QUERIES,
  parseDrainOutput,
  parseEvictedPods,
  parseExhaustedBudgets,
} from '../core/kubernetes/drain-blockers.ts'
import type { HostWriter } from '../host/host.ts'
import type { RunResult } from '../host/tools.ts'
import { poll } from '../host/poll.ts'
import { addDrainLabel, checkNodeStepTarget, uncordonAndUnlabel } from './kubernetes/nodes.ts'
import {
  endLonghornEviction,
  evictLonghornReplicas,
  readLastReplicaVolumes,
} from './kubernetes/longhorn-eviction.ts'
import type { StepContext, StepModule } from './shared/step.ts'

type Context = StepContext<'node.drain'>

/** The timeout of one `kubectl drain`. The blockers are reported after each attempt. */
const ATTEMPT_TIMEOUT_SECONDS = 15
/** The time limit for all attempts together. */
const DRAIN_TIMEOUT_MS = 300_000

/**
 * Returns kubectl's output, or an empty string if it fails. The output only adds detail to the message about
 * what blocks the drain.
 */
const queryKubectl = async (host: HostWriter, args: readonly string[]): Promise<string> => {
  const { code, stdout } = await host.kube.kubectl(args)
  return code === 0 ? stdout : ''
}

const podsOn = async (host: HostWriter, node: string): Promise<ReturnType<typeof parseEvictedPods>> =>
  parseEvictedPods(
    await queryKubectl(host, DRAIN_QUERIES.pods(node)),
    await queryKubectl(host, DRAIN_QUERIES.volumes),
  )

/** Two messages: what keeps pods on a Node, and what force-deleting them would do. */
type DrainBlockers = { readonly waits: string; readonly forced: string }

/** Explains what keeps pods on the Node. Throws if retrying won't help. */
const explainBlockers = async (host: HostWriter, node: string, ran: RunResult): Promise<DrainBlockers> => {
  const { withoutController, blocked } = parseDrainOutput(ran.stderr)
  const pods = withoutController.length + blocked.length === 0 ? [] : await podsOn(host, node)
  const forced = pods.length === 0 ? '' : describeForcedDrain(pods, await readLastReplicaVolumes(host, node))
  if (withoutController.length > 0) {
    throw new DroverError(
      'node.drain',
      `no controller would start these pods of ${node} elsewhere: ${withoutController.join(', ')}. Delete them if you don't need them${forced}`,
      { evidence: ran.stderr.slice(-4000) },
    )
  }
  if (blocked.length > 0) {
    const budgets = parseExhaustedBudgets(await queryKubectl(host, DRAIN_QUERIES.budgets))
    return { waits: describeBlockedPods(blocked, { pods, budgets }), forced }
  }
  const isSlow = /timeout|timed out/i.test(ran.stderr) || ran.timedOut
  const last = ran.stderr.trim().split('\n').at(-1)?.slice(0, 300) ?? ''
  return { waits: isSlow ? 'evicted pods are still shutting down' : last, forced }
}

const NotesSchema = z.strictObject({ cordoned: z.boolean() })

/**
 * When the operator forces the drain, pods are deleted regardless of their PodDisruptionBudgets. They still
 * get their grace period.
 */
const FORCE_FLAGS = ['--force', '--disable-eviction']

/** Evicts the Node's pods. Returns how many seconds the drain has taken. */
const evictPods = async (host: HostWriter, context: Context, began: number): Promise<number> => {
  const { node, force } = context.params
  let ms = 0
  await poll(host, { intervalMs: 1000 }, async () => {
    const ran = await host.kube.kubectl([
      'drain',
      node,
      '--ignore-daemonsets',
      '--delete-emptydir-data',
      `--timeout=${String(ATTEMPT_TIMEOUT_SECONDS)}s`,
      ...(force === true ? FORCE_FLAGS : []),
    ])
    ms = context.elapsed() - began
    if (ran.code === 0) return true
    const { waits, forced } = await explainBlockers(host, node, ran)
    if (context.signal.aborted || ms >= DRAIN_TIMEOUT_MS)
      throw new DroverError(
        'node.drain',
        `${node} hasn't been drained after ${String(Math.round(ms / 1000))} s: ${waits}${forced}`,
        { evidence: ran.stderr.slice(-4000) },
      )
    context.reportProgress(`${waits}; the run needs attention after ${String(DRAIN_TIMEOUT_MS / 60_000)} min`)
    return false
  })
  return Math.round(ms / 1000)
}

const apply = async (host: HostWriter, context: Context, notes: unknown): Promise<{ seconds: number }> => {
  const began = context.elapsed()
  const { node, returns } = context.params
  if (returns === true) {
    if (!NotesSchema.parse(notes).cordoned) await addDrainLabel(host, node)
    return { seconds: await evictPods(host, context, began) }
  }
  // The Node is leaving for good, so move its Longhorn replicas first, even in a forced drain. That may
  // delete pods, but never the last replica of a volume.
  await evictLonghornReplicas(host, context, began + DRAIN_TIMEOUT_MS)
  const seconds = await evictPods(host, context, began)
  // Clear Longhorn's eviction request, or a later host with this Node name would get no replicas.
  await endLonghornEviction(host, node)
  return { seconds }
}

const verify: StepModule<'node.drain'>['verify'] = async (host, { params }, receipt) => {
  const node = await host.kube.node(params.node)
  if (node === null || node.is === 'open')
    throw new DroverError('node.drain', `Node ${params.node} accepts pods again`)
  return z.strictObject({ seconds: z.int() }).parse(receipt ?? { seconds: 0 })
}

/** Uncordons the Node after a failed drain, unless it was already cordoned before. */
const uncordon = async (host: HostWriter, { params }: Context, notes: unknown): Promise<void> => {
  if (params.returns !== true) await endLonghornEviction(host, params.node)
  if (NotesSchema.parse(notes).cordoned || (await host.kube.node(params.node))?.is === 'absent') return
  await uncordonAndUnlabel(host, params.node)
}

/** Cordons a Node and evicts its pods. If some can't be evicted, they are reported and the Node is uncordoned. */
export const nodeDrainStep: StepModule<'node.drain'> = {
  kind: 'node.drain',
  check: (host, { params }) => checkNodeStepTarget(host, params),
  note: async (host, { params }) => ({ cordoned: (await host.kube.node(params.node))?.is === 'cordoned' }),
  apply,
  verify,
  undo: (host, context, notes) => uncordon(host, context, notes),
}
