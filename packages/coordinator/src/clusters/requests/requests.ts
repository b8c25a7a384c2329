import {
  canonicalJson,
  DroverError,
  type Finding,
  type HostId,
  type Json,
  type RequestKind,
  type RequestParams,
  type RequestResponse,
  createMessage,
} from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context, PlanningDeps } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'
import { isRunActive } from '../../core/run/run.ts'
import { newId } from '../../system/ids.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { type RequestRow, withdrawRequest } from '../../store/requests.ts'
import { isWaitingForUpgradeWindow } from '../../fleet/state/upgrade-window.ts'
import { hostByName, openRequests } from '../../fleet/state/fleet-state.ts'
import { requireNoRunningOrders } from '../../hosts/orders/wait-for-orders.ts'
import { createRequestPlan, type StoredPlan } from '../plans/create-plan.ts'

type Deps = ChangeDeps & PlanningDeps & Pick<Context, 'backups' | 'log' | 'hostWaitTimeoutMs'>

/**
 * Who requests a kubeconfig and the public key to seal it to. `server` names the server that it should point
 * at.
 */
export type KubeconfigOptions = {
  readonly sealTo: string
  readonly by: string
  readonly server?: string | undefined
}

/**
 * Stores a request for a kubeconfig encrypted to the requester's key, and wakes the reconcile loop to fetch
 * it. Throws `request.invalid` if the named host isn't a server.
 */
export const requestKubeconfig = (
  context: Deps,
  cluster: ClusterRow,
  options: KubeconfigOptions,
): Promise<RequestRow> =>
  context.withLock(async () => {
    const server =
      options.server === undefined ? {} : { server: requireServerId(context, cluster, options.server) }
    const row = newRequest('kubeconfig', cluster, {
      params: { sealTo: options.sealTo, ...server },
      by: options.by,
      now: context.now(),
    })
    await commit(context, { requests: [row] })
    context.log.info({ cluster: cluster.name, reason: options.by }, 'kubeconfig requested')
    context.wake(cluster.name)
    return row
  })

export const requireServerId = (
  { state }: Pick<Deps, 'state'>,
  cluster: ClusterRow,
  name: string,
): HostId => {
  const host = hostByName(state, name)
  if (host === null || cluster.resolved.roles[host.id] !== 'server')
    throw new DroverError('request.invalid', `${name} isn't a server in cluster ${cluster.name}`)
  return host.id
}

/**
 * Stores a request to delete a cluster, reusing an identical open one, and creates the plan for the operator
 * to approve. It waits for steps that a finished run left running, and throws if a run is still active.
 */
export const planClusterDeletion = async (
  context: Deps,
  cluster: ClusterRow,
  asked: ClusterDeletionOptions,
): Promise<StoredPlan> => {
  await requireNoRunningOrders(context, cluster.name)
  return context.withLock(() => storeDeletion(context, cluster, asked))
}

/**
 * Who requests the deletion, and the names of the hosts to skip. With `release`, Drover stops managing the
 * cluster but leaves it running.
 */
export type ClusterDeletionOptions = {
  readonly by: string
  readonly without: readonly string[]
  readonly release?: boolean
  /** What else the plan should say. */
  readonly findings?: readonly Finding[]
}

const storeDeletion = async (
  context: Deps,
  cluster: ClusterRow,
  { by, without, release, findings = [] }: ClusterDeletionOptions,
): Promise<StoredPlan> => {
  const { state } = context
  assertNoActiveRun(context, cluster)
  const params = {
    without: without.map((name) => requireOfflineMemberId(context, cluster, name)).toSorted(),
    ...(release === true ? { release } : {}),
  }
  const asked = openRequests(state, cluster.name).find(({ kind }) => kind === 'delete-cluster')
  if (asked === undefined || canonicalJson(asked.params as Json) !== canonicalJson(params as Json)) {
    const before = asked === undefined ? [] : [withdrawRequest(asked, 'replaced by a newer request')]
    const row = newRequest('delete-cluster', cluster, { params, by, now: context.now() })
    await commit(context, { requests: [...before, row] })
  }
  const requests = openRequests(state, cluster.name).filter((asked) => asked.kind === 'delete-cluster')
  return createRequestPlan(context, {
    cluster,
    requests,
    by,
    findings: [...findRemainingBackups(context, cluster.name), ...findings],
  })
}

/**
 * Returns a note that the cluster's backups will remain. They outlive the cluster in case it is deleted by
 * mistake.
 */
const findRemainingBackups = ({ state, backups }: Deps, cluster: string): readonly Finding[] => {
  const count = [...state.backups.values()].filter(({ snapshot }) => snapshot.cluster === cluster).length
  return count === 0
    ? []
    : [
        finding(
          'note',
          createMessage('finding.copies-stay', { cluster, count, folder: backups.locationOf(cluster) }),
        ),
      ]
}

/**
 * Throws `resource.conflict` while the cluster has an active run, because cluster-wide operations must wait
 * for it. A run that is only waiting for its upgrade window doesn't count.
 */
export const assertNoActiveRun = ({ state }: Pick<Context, 'state'>, cluster: ClusterRow): void => {
  const running = state.runs.get(cluster.name)
  if (running === undefined || !isRunActive(running) || isWaitingForUpgradeWindow(state, cluster.name)) return
  throw new DroverError(
    'resource.conflict',
    `run ${running.id} is still in progress on this cluster: stop it first with drover cancel ${running.id}`,
  )
}

/**
 * Returns the id of an offline member. A connected one can't be skipped, because it is uninstalled with the
 * others.
 */
const requireOfflineMemberId = ({ state }: Deps, cluster: ClusterRow, name: string): HostId => {
  const host = hostByName(state, name)
  if (host === null || cluster.resolved.roles[host.id] === undefined)
    throw new DroverError('resource.unknown', `${name} isn't a host in cluster ${cluster.name}`)
  if (state.live.get(host.id)?.online === true)
    throw new DroverError(
      'resource.conflict',
      `${name} is connected, so k3s is uninstalled there like on the others`,
    )
  return host.id
}

export const toRequestResponse = (row: RequestRow): RequestResponse => ({
  id: row.id,
  kind: row.kind,
  cluster: row.cluster,
  state: row.state,
  askedBy: row.askedBy,
  askedAt: row.askedAt,
  message: row.message,
  answer: row.answer,
})

/** Builds an open request without storing it. */
export const newRequest = <K extends RequestKind>(
  kind: K,
  cluster: ClusterRow,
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
