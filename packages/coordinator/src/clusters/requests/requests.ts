import {
  DroverError,
  type Finding,
  type HostId,
  isSameJson,
  type RequestResponse,
  createMessage,
} from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { Context, OperationDeps } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { type RequestRow, withdrawRequest } from '../../store/requests.ts'
import { hostByName, openRequests } from '../../fleet/state/queries.ts'
import { createRequestPlan, type StoredPlan } from '../plans/create-plan.ts'
import { warnOfDeletedVolumes } from '../volumes/backup-notes.ts'
import { newRequest, planWhenIdle, type RequestToPlan, requireOfflineMemberId } from './plan-request.ts'

/**
 * Who requests a kubeconfig and the public key to seal it to. `server` names the server that it should point
 * at.
 */
type KubeconfigOptions = {
  readonly sealTo: string
  readonly by: string
  readonly server?: string | undefined
}

/** Stores a request that needs no approval, and wakes the reconcile loop, which carries it out. */
const submitRequest = async <K extends 'kubeconfig' | 'snapshot'>(
  context: OperationDeps,
  cluster: ClusterRow,
  { kind, params, by }: Pick<RequestToPlan<K>, 'kind' | 'params' | 'by'>,
): Promise<RequestRow> => {
  const row = newRequest(kind, cluster, { params, by, now: context.now() })
  await commit(context, { requests: [row] })
  context.log.info({ cluster: cluster.name, reason: by }, `${kind} requested`)
  context.wake(cluster.name)
  return row
}

export const requestSnapshot = (
  context: OperationDeps,
  cluster: ClusterRow,
  by: string,
): Promise<RequestRow> =>
  context.withLock(() => submitRequest(context, cluster, { kind: 'snapshot', params: { failed: [] }, by }))

/**
 * Requests a kubeconfig encrypted to the requester's key. Throws `request.invalid` if the named host isn't a
 * server.
 */
export const requestKubeconfig = (
  context: OperationDeps,
  cluster: ClusterRow,
  { sealTo, by, server }: KubeconfigOptions,
): Promise<RequestRow> =>
  context.withLock(async () => {
    const named = server === undefined ? {} : { server: requireServerId(context, cluster, server) }
    return submitRequest(context, cluster, { kind: 'kubeconfig', params: { sealTo, ...named }, by })
  })

export const requireServerId = (
  { state }: Pick<Context, 'state'>,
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
 * to approve.
 */
export const planClusterDeletion = (
  context: OperationDeps,
  cluster: ClusterRow,
  { by, without, release, findings = [] }: ClusterDeletionOptions,
): Promise<StoredPlan> =>
  planWhenIdle(context, cluster, async () => {
    const ifConnected = 'k3s is uninstalled there like on the others'
    const params = {
      without: without
        .map((name) => requireOfflineMemberId(context, cluster, { name, ifConnected }))
        .toSorted(),
      ...(release === true ? { release } : {}),
    }
    const openDeletions = (): RequestRow[] =>
      openRequests(context.state, cluster.name).filter(({ kind }) => kind === 'delete-cluster')
    const [open] = openDeletions()
    if (open === undefined || !isSameJson(open.params, params)) {
      const before = open === undefined ? [] : [withdrawRequest(open, 'replaced by a newer request')]
      const row = newRequest('delete-cluster', cluster, { params, by, now: context.now() })
      await commit(context, { requests: [...before, row] })
    }
    const volumes = release === true ? [] : warnOfDeletedVolumes(context, cluster, params.without)
    const all = [...volumes, ...findRemainingBackups(context, cluster.name), ...findings]
    return createRequestPlan(context, { cluster, requests: openDeletions(), by, findings: all })
  })

/**
 * Who requests the deletion, and the names of the hosts to skip. With `release`, Drover stops managing the
 * cluster but leaves it running.
 */
type ClusterDeletionOptions = {
  readonly by: string
  readonly without: readonly string[]
  readonly release?: boolean
  /** What else the plan should say. */
  readonly findings?: readonly Finding[]
}

/**
 * Returns a note that the cluster's backups will remain. They outlive the cluster in case it is deleted by
 * mistake.
 */
const findRemainingBackups = ({ state, backups }: OperationDeps, cluster: string): readonly Finding[] => {
  const count = [...state.backups.values()].filter(({ snapshot }) => snapshot.cluster === cluster).length
  if (count === 0) return []
  const folder = backups.locationOf(cluster)
  return [finding('note', createMessage('finding.copies-stay', { cluster, count, folder }))]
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
