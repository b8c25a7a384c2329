import { DroverError, type HostId, isSameJson, type RequestKind, type RequestParams } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { RequestRow } from '../../store/requests.ts'
import { hostByName, openRequests } from '../../fleet/state/queries.ts'
import { openOrders } from '../open-orders.ts'
import { createRequestPlan, type RequestPlanOptions, type StoredPlan } from '../plans/create-plan.ts'
import type { Context, OperationDeps } from '../../fleet/context.ts'
import { newId } from '../../system/ids.ts'
import { hasRunStopped } from '../../core/run/run.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { waitUntil } from '../../fleet/wait-until.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { goesBeforeRecovery } from '../../core/run/purpose.ts'

type WaitDeps = Pick<Context, 'state' | 'hostWaitTimeoutMs'>

/**
 * Waits for the steps that a finished run left running on connected hosts, and for those hosts' next reports,
 * because a plan made earlier would be wrong. Returns false after a few seconds, and true immediately if the
 * run is still active.
 */
export const waitForLeftoverOrders = async (context: WaitDeps, cluster: string): Promise<boolean> => {
  const run = context.state.runs.get(cluster)
  if (run === undefined || !(run.state.kind === 'done' || hasRunStopped(run))) return true
  return waitUntil(context, () => stillOpen(context, cluster).length === 0)
}

/**
 * Like {@link waitForLeftoverOrders}, but throws if a step is still running. A deletion needs this, because
 * the step could still put something on a host.
 */
export const requireNoRunningOrders = async (context: WaitDeps, cluster: string): Promise<void> => {
  if (await waitForLeftoverOrders(context, cluster)) return
  const [order] = stillOpen(context, cluster).filter(({ endedAt }) => endedAt === null)
  if (order === undefined) return
  throw new DroverError(
    'resource.conflict',
    `${hostNameOf(context.state, order.host)} is still running ${order.kind} from the last run: try again once that has ended (drover status ${cluster})`,
  )
}

const stillOpen = ({ state }: WaitDeps, cluster: string): ReturnType<typeof openOrders> =>
  openOrders(state, cluster).filter(({ host }) => state.live.get(host)?.online === true)

/** A one-time operation to plan. */
export type RequestToPlan<K extends RequestKind> = Omit<RequestPlanOptions, 'cluster' | 'requests'> & {
  readonly kind: K
  readonly params: RequestParams<K>
}

/** Builds an open request without storing it. */
export const newRequest = <K extends RequestKind>(
  kind: K,
  cluster: Pick<ClusterRow, 'name'>,
  options: { readonly params: RequestParams<K>; readonly by: string; readonly now: number },
): RequestRow =>
  ({
    id: newId('req'),
    kind,
    cluster: cluster.name,
    params: options.params,
    askedBy: options.by,
    askedAt: options.now,
    state: 'open',
    message: null,
    answer: null,
  }) as RequestRow

/** Stores a request and creates its plan. An identical open request is reused. */
export const storeAndPlanRequest = async <K extends RequestKind>(
  context: OperationDeps,
  cluster: ClusterRow,
  { kind, params, ...options }: RequestToPlan<K>,
): Promise<StoredPlan> => {
  const row =
    openRequests(context.state, cluster.name).find(
      (open) => open.kind === kind && isSameJson(open.params, params),
    ) ?? newRequest(kind, cluster, { params, by: options.by, now: context.now() })
  if (!context.state.requests.has(row.id)) await commit(context, { requests: [row] })
  return createRequestPlan(context, { ...options, cluster, requests: [row] })
}

/** Throws `resource.conflict` while a run keeps cluster-wide operations from starting. */
export const assertNoActiveRun = ({ state }: Pick<Context, 'state'>, { name }: ClusterRow): void => {
  if (mayGoAhead(state, name, 'operation')) return
  const id = state.runs.get(name)?.id ?? ''
  throw new DroverError(
    'resource.conflict',
    `run ${id} is still in progress on this cluster: stop it first with drover cancel ${id}`,
  )
}

export const assertMayRecover = (context: Pick<Context, 'state'>, cluster: ClusterRow): void => {
  if (goesBeforeRecovery(context.state.runs.get(cluster.name)?.kind)) assertNoActiveRun(context, cluster)
}

/**
 * Calls `plan` under the lock, once the steps that a finished run left running have ended. Throws if they
 * don't end soon, or a run is active.
 */
export const planWhenIdle = async (
  context: OperationDeps,
  cluster: ClusterRow,
  plan: () => Promise<StoredPlan>,
): Promise<StoredPlan> => {
  await requireNoRunningOrders(context, cluster.name)
  return context.withLock(async () => {
    assertNoActiveRun(context, cluster)
    return plan()
  })
}

/**
 * Returns the ID of a member that the operator has named as lost; with `role`, the member must be a server.
 * Throws if the host is connected, with `ifConnected` as the explanation.
 */
export const requireOfflineMemberId = (
  { state }: Pick<Context, 'state'>,
  cluster: ClusterRow,
  {
    name,
    role,
    ifConnected,
  }: { readonly name: string; readonly role?: 'server'; readonly ifConnected: string },
): HostId => {
  const host = hostByName(state, name)
  const own = host === null ? undefined : cluster.resolved.roles[host.id]
  if (host === null || own === undefined || own !== (role ?? own))
    throw new DroverError('resource.unknown', `${name} isn't a ${role ?? 'host'} in cluster ${cluster.name}`)
  if (state.live.get(host.id)?.online === true)
    throw new DroverError('resource.conflict', `${name} is connected, so ${ifConnected}`)
  return host.id
}
