import {
  canonicalJson,
  DroverError,
  type Finding,
  type HostId,
  type Json,
  type RequestKind,
  type RequestParams,
  type RequestShown,
  say,
} from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { finding } from '../core/planner/findings/finding.ts'
import { needsApproval } from '../core/planner/requests.ts'
import { isActive } from '../core/run/run.ts'
import { newId } from '../new-id.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { RequestRow } from '../store/requests.ts'
import { awaitsWindow } from '../world/awaits-window.ts'
import { hostByName, openRequests } from '../world/world.ts'
import { requireQuiet } from './await-orders.ts'
import { forecastRequest, type StoredForecast } from './make-forecast.ts'

const PATIENCE = 600_000

/**
 * Who requests a kubeconfig and the public key to seal it to. `server` names the server that it should point
 * at.
 */
export type KubeconfigAsked = {
  readonly sealTo: string
  readonly by: string
  readonly server?: string | undefined
}

/**
 * Stores a request for a kubeconfig sealed to the requester's key. The next round serves it. Throws
 * `request.invalid` if the named host isn't a server.
 */
export const askKubeconfig = (
  context: Context,
  cluster: ClusterRow,
  about: KubeconfigAsked,
): Promise<RequestRow> =>
  context.turn(async () => {
    const server = about.server === undefined ? {} : { server: serverIn(context, cluster, about.server) }
    const row = newRequest('kubeconfig', cluster, {
      params: { sealTo: about.sealTo, ...server },
      by: about.by,
      now: context.now(),
    })
    await commit(context, { requests: [row] })
    context.log.info({ cluster: cluster.name, reason: about.by }, 'kubeconfig requested')
    context.wake(cluster.name)
    return row
  })

const serverIn = ({ world }: Context, cluster: ClusterRow, name: string): HostId => {
  const host = hostByName(world, name)
  if (host === null || cluster.settled.roles[host.id] !== 'server')
    throw new DroverError('request.invalid', `${name} isn't a server in cluster ${cluster.name}`)
  return host.id
}

/**
 * Stores a request to delete a cluster, reusing an identical open one, and creates the plan that must be
 * approved to execute it. It waits for a finished run's leftover orders, but not for an active run.
 */
export const askDeletion = async (
  context: Context,
  cluster: ClusterRow,
  asked: DeletionAsked,
): Promise<StoredForecast> => {
  await requireQuiet(context, cluster.name)
  return context.turn(() => storeDeletion(context, cluster, asked))
}

/**
 * Who requests the deletion, and the names of the hosts to skip. With `release`, only Drover forgets the
 * cluster.
 */
export type DeletionAsked = {
  readonly by: string
  readonly without: readonly string[]
  readonly release?: boolean
}

const storeDeletion = async (
  context: Context,
  cluster: ClusterRow,
  { by, without, release }: DeletionAsked,
): Promise<StoredForecast> => {
  const { world } = context
  refuseActive(context, cluster)
  const params = {
    without: without.map((name) => awayIn(context, cluster, name)).toSorted(),
    ...(release === true ? { release } : {}),
  }
  const asked = openRequests(world, cluster.name).find(({ kind }) => kind === 'delete-cluster')
  if (asked === undefined || canonicalJson(asked.params as Json) !== canonicalJson(params as Json)) {
    const before = asked === undefined ? [] : [withdrawn(asked, 'replaced by a newer request')]
    const row = newRequest('delete-cluster', cluster, { params, by, now: context.now() })
    await commit(context, { requests: [...before, row] })
  }
  const requests = openRequests(world, cluster.name).filter((asked) => asked.kind === 'delete-cluster')
  return forecastRequest(context, {
    cluster,
    requests,
    by,
    findings: copiesStay(context, cluster.name),
  })
}

/** Backups outlive their cluster, in case it was deleted by mistake. */
const copiesStay = ({ world, copies }: Context, cluster: string): readonly Finding[] => {
  const count = [...world.copies.values()].filter(({ snapshot }) => snapshot.cluster === cluster).length
  return count === 0
    ? []
    : [finding('note', say('finding.copies-stay', { cluster, count, folder: copies.placeOf(cluster) }))]
}

/**
 * Throws `resource.conflict` while the cluster has an active run, because cluster-wide operations must wait
 * for it. A run that is only waiting for its upgrade window doesn't count.
 */
export const refuseActive = ({ world }: Context, cluster: ClusterRow): void => {
  const running = world.runs.get(cluster.name)
  if (running === undefined || !isActive(running) || awaitsWindow(world, cluster.name)) return
  throw new DroverError(
    'resource.conflict',
    `run ${running.id} is still in progress on this cluster: stop it first with drover cancel ${running.id}`,
  )
}

/**
 * Returns the id of an offline member. A connected one can't be skipped, because it is uninstalled with the
 * others.
 */
const awayIn = ({ world }: Context, cluster: ClusterRow, name: string): HostId => {
  const host = hostByName(world, name)
  if (host === null || cluster.settled.roles[host.id] === undefined)
    throw new DroverError('resource.unknown', `${name} isn't a host in cluster ${cluster.name}`)
  if (world.live.get(host.id)?.online === true)
    throw new DroverError(
      'resource.conflict',
      `${name} is connected, so k3s is uninstalled there like on the others`,
    )
  return host.id
}

export type RequestEnd = {
  readonly state: Exclude<RequestRow['state'], 'open'>
  readonly message: string | null
  readonly answer: string | null
}

export type ClosedRequest = RequestRow & RequestEnd

export const closed = (row: RequestRow, end: RequestEnd): ClosedRequest => ({ ...row, ...end })

/** Returns the request closed as withdrawn, with the reason. */
export const withdrawn = (row: RequestRow, message: string): ClosedRequest =>
  closed(row, { state: 'withdrawn', message, answer: null })

/**
 * Withdraws kubeconfig and snapshot requests that no server has answered for 10 minutes, because the
 * requester has given up by then.
 */
export const withdrawUnanswered = async (context: Context, cluster: string): Promise<void> => {
  const before = context.now() - PATIENCE
  const { world } = context
  const inFlight = new Set(
    [...world.orders.values()].filter((order) => order.endedAt === null).map((order) => order.request),
  )
  const unanswered = openRequests(world, cluster).filter(
    (row) => !needsApproval(row) && row.askedAt <= before && !inFlight.has(row.id),
  )
  const message = 'no server has answered within 10 minutes'
  await commit(context, { requests: unanswered.map((row) => withdrawn(row, message)) })
}

export const showRequest = (row: RequestRow): RequestShown => ({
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
  about: { readonly params: RequestParams<K>; readonly by: string; readonly now: number },
): RequestRow =>
  ({
    id: newId('req'),
    kind,
    cluster: cluster.name,
    params: about.params,
    askedBy: about.by,
    askedAt: about.now,
    state: 'open',
    message: null,
    answer: null,
  }) as RequestRow
