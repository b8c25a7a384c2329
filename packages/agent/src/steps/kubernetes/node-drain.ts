import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import {
  describeForcedDrain,
  DRAIN_QUERIES,
  parseDrainOutput,
  parseEvictedPods,
  parseBudgets,
  formatNameList,
} from '../../core/kubernetes/drain-blockers.ts'
import { type DrainObstacle, findDrainObstacles, kubectlTargetOf } from '../../core/kubernetes/stuck-drain.ts'
import type { HostWriter } from '../../host/host.ts'
import type { RunResult } from '../../host/tools.ts'
import { poll } from '../../host/poll.ts'
import { readDrainOwners } from './drain-owners.ts'
import { moveReplicasFirst } from './keep-ready.ts'
import { addDrainLabel, checkNodeStepTarget, uncordonAndUnlabel } from './nodes.ts'
import { endLonghornEviction, evictLonghornReplicas, readLastReplicaVolumes } from './longhorn-eviction.ts'
import type { StepContext, StepModule } from '../shared/step.ts'

type Context = StepContext<'node.drain'>

/** The timeout of one `kubectl drain`. The blockers are reported after each attempt. */
const ATTEMPT_TIMEOUT_SECONDS = 15
/** How long a drain goes on while no pod leaves, and none is within its grace period. */
const DRAIN_TIMEOUT_MS = 300_000
/** The time limit for everything, just below that of the step. */
const MAX_DRAIN_MS = 1_200_000
const MAX_OBSTACLES = 3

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

/** What keeps pods on a Node, how many are left, and what force-deleting them would do. */
type DrainBlockers = {
  readonly obstacles: readonly DrainObstacle[]
  readonly left: number
  readonly forced: string
}

/** Finds what keeps pods on the Node. Throws if retrying won't help. */
const findBlockers = async (host: HostWriter, node: string, ran: RunResult): Promise<DrainBlockers> => {
  const { withoutController, blocked } = parseDrainOutput(ran.stderr)
  const pods = await podsOn(host, node)
  const lastReplicas = await readLastReplicaVolumes(host, node)
  const forced = describeForcedDrain(pods, lastReplicas)
  const [bare] = withoutController
  if (bare !== undefined)
    throw new DroverError(
      'node.drain',
      `no controller would start these pods of ${node} elsewhere: ${formatNameList(withoutController)}. Delete them if you don't need them: kubectl delete pod ${kubectlTargetOf(bare)}${forced}`,
      { evidence: ran.stderr.slice(-4000) },
    )
  const budgets = parseBudgets(await queryKubectl(host, DRAIN_QUERIES.budgets))
  const owners = await readDrainOwners(host, { pods, budgets, blocked })
  const obstacles = findDrainObstacles({ pods, budgets, blocked, lastReplicas, owners, now: Date.now() })
  return { obstacles: obstacles.slice(0, MAX_OBSTACLES), left: pods.length, forced }
}

/** Describes what blocks the drain. If no blocker is known, returns the last line of kubectl's error output. */
const describeBlockers = ({ obstacles }: DrainBlockers, { stderr }: RunResult): string =>
  obstacles.map(({ reason, remedy }) => `${reason}. To fix that, ${remedy}`).join('. Also, ') ||
  (stderr.trim().split('\n').at(-1)?.slice(0, 300) ?? '')

/** Longhorn's budget protects data, so its error doesn't offer to force the drain. */
const stuckDrainError = (intro: string, blockers: DrainBlockers, ran: RunResult): DroverError => {
  const { obstacles, forced } = blockers
  const isLonghorn = obstacles.length > 0 && obstacles.every(({ kind }) => kind === 'longhorn')
  const message = `${intro}: ${describeBlockers(blockers, ran)}${isLonghorn ? '' : forced}`
  return new DroverError(isLonghorn ? 'node.last-replica' : 'node.drain', message, {
    evidence: ran.stderr.slice(-4000),
  })
}

const NotesSchema = z.strictObject({ cordoned: z.boolean() })

/**
 * When the operator forces the drain, pods are deleted regardless of their PodDisruptionBudgets. They still
 * get their grace period, but aren't awaited beyond it.
 */
const FORCE_FLAGS = ['--force', '--disable-eviction', '--skip-wait-for-delete-timeout=10']

/** Evicts the Node's pods. Returns how many seconds the drain has taken. */
const evictPods = async (host: HostWriter, context: Context, began: number): Promise<number> => {
  const { node, force, keepReady } = context.params
  await moveReplicasFirst(host, context)
  let ms = 0
  let fewest = Infinity
  let progressAt = keepReady === undefined ? 0 : context.elapsed() - began
  await poll(host, { intervalMs: 1000 }, async (attempt) => {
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
    const blockers = await findBlockers(host, node, ran)
    const { obstacles, left } = blockers
    if (attempt > 0 && left < fewest) progressAt = ms
    fewest = Math.min(fewest, left)
    const isInGrace = obstacles.some(({ kind }) => kind === 'grace')
    const limit = Math.min(MAX_DRAIN_MS, isInGrace ? Infinity : progressAt + DRAIN_TIMEOUT_MS)
    if (context.signal.aborted || ms >= limit)
      throw stuckDrainError(
        `${node} hasn't been drained after ${String(Math.round(ms / 1000))} s`,
        blockers,
        ran,
      )
    const minutes = String(Math.ceil((limit - ms) / 60_000))
    // The text changes each minute, so that the step doesn't count as stalled.
    context.reportProgress(
      `the run needs attention in ${minutes} min unless this ends: ${describeBlockers(blockers, ran)}`,
    )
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
  check: (host, { params }) => checkNodeStepTarget(host, params),
  note: async (host, { params }) => ({ cordoned: (await host.kube.node(params.node))?.is === 'cordoned' }),
  apply,
  verify,
  undo: (host, context, notes) => uncordon(host, context, notes),
}
