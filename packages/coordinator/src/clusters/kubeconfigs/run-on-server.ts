import { type Action, DroverError, type Json, isBelowFloor } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { OrderState } from '../../core/run/order.ts'
import { onlineServersOf } from '../../backups/drills/servers.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { reportedIncarnationOf } from '../../hosts/orders/host-incarnation.ts'
import { isSuperseded } from '../../fleet/state/recovery.ts'
import { tryEachServer } from '../../hosts/queries/try-each-server.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { servedIncarnationOf } from '../../fleet/state/served-data.ts'
import { awaitOrder } from '../../hosts/orders/await-order.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'
import { oldAgentError } from '../../core/planner/agent-support.ts'
import { serversOf } from '../../hosts/queries/inspect-cluster.ts'

/** Three times the usual wait for hosts still ends before a client's timeout of 30 s. */
const WAIT_FACTOR = 3

/** Returns the servers that can issue and revoke kubeconfigs now, or the reason why there is none. */
export const findServers = (
  state: FleetState,
  cluster: ClusterRow,
  only?: string,
): readonly HostRow[] | DroverError => {
  if (isSuperseded(state))
    return new DroverError('kubeconfig.unavailable', 'another coordinator has taken over')
  const all = serversOf({ state }, cluster).filter(({ name }) => (only ?? name) === name)
  if (all.length > 0 && all.every(isBelowFloor)) return oldAgentError(...all)
  const incarnation = servedIncarnationOf(state, cluster)
  const running = onlineServersOf(state, cluster).filter(
    ({ id, name, facts }) =>
      (only ?? name) === name &&
      facts?.value.facts.k3s?.state === 'active' &&
      reportedIncarnationOf(state, cluster.name, id) === incarnation,
  )
  if (running.length === 0)
    return new DroverError(
      'kubeconfig.unavailable',
      only === undefined
        ? `no server of ${cluster.name} is online with k3s running`
        : `${only} is unreachable, or k3s isn't running there`,
    )
  return running
}

/** `mayHaveRun` is false if every server refused the step before starting it. */
export type StepOutcome =
  | { readonly result: Json }
  | { readonly error: DroverError; readonly mayHaveRun: boolean }

type Job = {
  readonly cluster: ClusterRow
  readonly servers: readonly HostRow[]
  readonly by: string
  readonly action: (server: HostRow) => Action
  readonly timeoutMs?: number
  readonly signal?: AbortSignal | undefined
}

type Attempt = { readonly server: HostRow; readonly state: OrderState | null }

const describeFailure = ({ server, state }: Attempt): string =>
  `${server.name}: ${state !== null && 'message' in state ? state.message : 'no answer in time'}`

const isDenied = ({ state }: Attempt): boolean =>
  state !== null && 'code' in state && (state.code === 'order.policy' || state.code === 'order.veto')

/** Runs a step on one server after another until it succeeds. Don't call it while holding the lock. */
export const runOnAnyServer = async (context: Context, job: Job): Promise<StepOutcome> => {
  const { cluster, by } = job
  // The time limit is for all servers together.
  const timeout = AbortSignal.timeout(job.timeoutMs ?? WAIT_FACTOR * context.hostWaitTimeoutMs)
  const signal = AbortSignal.any([timeout, ...(job.signal === undefined ? [] : [job.signal])])
  const run = async (server: HostRow): Promise<Attempt> => {
    const id = await context.withLock(() => submitOrder(context, job.action(server), { cluster, by }))
    const state = await awaitOrder(context, id, signal).catch((error: unknown) => {
      if (timeout.aborted) return null
      throw error
    })
    return { server, state }
  }
  const attempts = await tryEachServer(
    job.servers,
    run,
    ({ state }) => state?.kind === 'done' || timeout.aborted,
  )
  const last = attempts.at(-1)?.state
  if (last?.kind === 'done') return { result: last.result }
  const code = attempts.every(isDenied) ? 'kubeconfig.denied' : 'kubeconfig.unavailable'
  return {
    error: new DroverError(code, attempts.map(describeFailure).join('; ')),
    mayHaveRun: attempts.some(({ state }) => state?.kind !== 'refused'),
  }
}
