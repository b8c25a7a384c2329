// Ends a move that keeps its workload stopped for too long. `core/volumes/work-age.ts` has the limits.
import { createMessage, formatNameList, type Message, MINUTE_MS, type RequestParams } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { pausedItemsOf } from '../../core/planner/restore/restore-volumes.ts'
import { transitionRun } from '../../core/run/run.ts'
import {
  DEFAULT_MAX_STOP_MINUTES,
  type ExceededLimit,
  observeWork,
  startWork,
} from '../../core/volumes/work-age.ts'
import { commit } from '../../fleet/commit.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { abandonOrder } from '../../hosts/orders/expire-orders.ts'
import type { OrderRow } from '../../store/orders.ts'
import { volumeProgressOf } from './run-progress.ts'
import type { VolumeJob } from './run-step.ts'
import { volumesOf } from './volume-state.ts'

type Move = RequestParams<'restore-volumes'>

const MAX_MINUTES = 720

const openStepsOf = ({ context, cluster }: VolumeJob): readonly OrderRow[] =>
  context.state.orders
    .where('cluster', cluster.name)
    .filter(({ kind, run, endedAt }) => run !== null && endedAt === null && kind.startsWith('volume.'))

/** restic reports nothing while it verifies the received files, so only the sending host can stall. */
const progressOf = (job: VolumeJob): string => {
  const { context, cluster } = job
  const steps = openStepsOf(job)
  if (steps.some(({ kind }) => kind === 'volume.restore')) return String(context.now())
  const details = steps.map(({ id, state }) => `${id} ${'detail' in state ? state.detail : ''}`)
  return `${details.join()} ${String(volumesOf(context.state, cluster).receivedBytes)}`
}

const describeLimit = (
  { context: { state }, cluster }: VolumeJob,
  { volumes, maxStopMinutes = DEFAULT_MAX_STOP_MINUTES }: Move,
  { kind, limitMs }: ExceededLimit,
): Message => {
  const claims = volumes.map(({ claim }) => claimNameOf(claim))
  const minutes = kind === 'stopped' ? Math.min(4 * maxStopMinutes, MAX_MINUTES) : maxStopMinutes
  const onto = volumes[0] === undefined ? '' : hostNameOf(state, volumes[0].host)
  return createMessage('run.asks.move-pause', {
    claims: formatNameList(claims),
    problem: `${kind === 'stalled' ? 'has made no progress' : 'has kept its workload stopped'} for ${formatDuration(limitMs)}`,
    hosts: formatNameList(
      volumes.flatMap(({ host, from }) => [from?.host ?? host, host]).map((id) => hostNameOf(state, id)),
    ),
    command: `drover volume move ${cluster.name} ${claims.join(' ')} --onto ${onto} --max-stop ${String(minutes)}m`,
  })
}

/** The volume task starts the workload once the run has stopped. An abandoned order's host ends its restic. */
const stopMove = async (job: VolumeJob, said: Message): Promise<void> => {
  const { context, cluster } = job
  await context.withLock(async () => {
    const run = context.state.runs.get(cluster.name)
    const stopped = run && transitionRun(run, { kind: 'asks', said })
    if (run === undefined || stopped === run) return
    const events = [{ at: context.now(), cluster: cluster.name, run: run.id, said }]
    await commit(context, { runs: [{ ...run, ...stopped }], events })
  })
  for (const { id } of openStepsOf(job)) await abandonOrder(context, id)
  context.wake(cluster.name)
}

/** `move` is the cluster's move, while that may keep a workload stopped. */
export const limitMovePause = async (job: VolumeJob, move: Move | undefined): Promise<void> => {
  const { state } = job.context
  const now = job.context.now()
  const volumes = volumesOf(state, job.cluster)
  const paused =
    move === undefined ? [] : pausedItemsOf(move, volumeProgressOf(state.runs.get(job.cluster.name)))
  const volume = paused[0]?.volume
  if (move === undefined || volume === undefined) return void (volumes.movePause = null)
  const stop = { at: now, limitMs: (move.maxStopMinutes ?? DEFAULT_MAX_STOP_MINUTES) * MINUTE_MS }
  const before = volumes.movePause?.volume === volume ? volumes.movePause.age : { ...startWork(now), stop }
  const { age, limit } = observeWork(before, progressOf(job), now)
  volumes.movePause = { volume, age }
  if (limit !== null) await stopMove(job, describeLimit(job, { ...move, volumes: [...paused] }, limit))
}
