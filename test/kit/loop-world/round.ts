import { type Action, type PlanInput, render, type Request, type Run } from '@drover/protocol'
import { decideRound, type RoundEnd } from '../../../packages/coordinator/src/core/loop/decide-round.ts'
import { isActive } from '../../../packages/coordinator/src/core/run/run.ts'
import { hostOf } from './joins.ts'
import { inputOf } from './observe.ts'
import { note, type LoopWorld, type WorldCluster } from './world.ts'

/** How long each step takes in the harness. */
const STEP_MS = 5_000

const send = (world: LoopWorld, cluster: WorldCluster, action: Action): void => {
  cluster.open = [...cluster.open, { ...action, endedAt: null, endsAt: world.now + STEP_MS }]
}

/** When a run is done, completes its requests and frees the hosts that left the cluster. */
const end = (world: LoopWorld, cluster: WorldCluster, { served, settled }: RoundEnd): void => {
  cluster.requests = cluster.requests.map((request): Request => {
    if (!served.includes(request.id)) return request
    note(world, `${cluster.name}: request ${request.kind} done`)
    return { ...request, state: 'done' }
  })
  cluster.settled = settled ?? cluster.settled
  for (const host of world.hosts.values())
    if (host.cluster === cluster.name && settled?.roles[host.id] === undefined) host.cluster = null
}

/** Logs a change of the run's state, except changes to running or waiting. */
const noteRun = (world: LoopWorld, cluster: WorldCluster, before: Run | null): void => {
  const state = cluster.run?.state
  if (state === undefined || state.kind === before?.state.kind) return
  if (state.kind === 'running' || state.kind === 'waiting') return
  const left = 'left' in state ? ` without ${state.left.map((id) => hostOf(world, id)?.name).join(', ')}` : ''
  note(world, `${cluster.name}: run ${state.kind}${'said' in state ? `: ${render(state.said)}` : left}`)
}

/** Runs one round of the real reconciler for a cluster. Returns true while work remains. */
export const runRound = (world: LoopWorld, cluster: WorldCluster): boolean => {
  if (cluster.settled === null) return false
  const before = cluster.run
  const isIdle = before === null || !isActive(before) ? ({ isIdle: true } as const) : {}
  const input: PlanInput = { ...inputOf(world, cluster, cluster.settled), ...isIdle }
  const round = decideRound(input, before, cluster.forecast)
  for (const action of round.send) send(world, cluster, action)
  Object.assign(cluster, { waiting: round.waiting, run: round.run })
  if (round.end !== null) end(world, cluster, round.end)
  noteRun(world, cluster, before)
  const kind = cluster.run?.state.kind
  return cluster.open.length > 0 || kind === 'running' || kind === 'waiting'
}
