import type { FastifyRequest } from 'fastify'
import { DroverError, type Event, type RouteSubject } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { readOwningCluster } from '../../store/cluster-identities.ts'
import { readFirstEventSeq } from '../../store/events.ts'
import { readRollout } from '../../store/rollouts.ts'
import { findEarlierClusterBackup } from '../../backups/snapshots/find-backup.ts'
import { clusterOfHost, hostByName } from '../../fleet/state/queries.ts'

type Deps = Pick<Context, 'db' | 'state'>

// This file is the only place that restricts cluster-scoped tokens to their cluster. It uses the resource
// type that each route declares in the route table (`about`).

type Owner = { readonly cluster: string | null } | null
type OwnerLookup = (context: Deps, name: string, scope: string | null) => Owner | Promise<Owner>

const ownerOfHost: OwnerLookup = ({ state }, name) => {
  const host = hostByName(state, name)
  return { cluster: host === null ? null : (clusterOfHost(state, host.id)?.name ?? null) }
}
const ownerOfToken: OwnerLookup = async ({ db }, id) =>
  (await readOwningCluster(db, 'api_token', id)) ?? readOwningCluster(db, 'join_token', id)

/**
 * A rollout spans many clusters, and counts as the caller's if it includes the caller's cluster. The
 * rollout's route handlers hide the other clusters.
 */
const ownerOfRollout: OwnerLookup = async ({ db, state }, id, cluster) => {
  const uid = state.clusters.get(cluster ?? '')?.uid
  const rollout = uid === undefined ? null : (state.rollouts.get(id) ?? (await readRollout(db, id)))
  if (rollout === null) return null
  return rollout.scope === uid || rollout.items.some((item) => item.uid === uid) ? { cluster } : null
}

const noOwner: OwnerLookup = () => null

/**
 * Finds the cluster that owns a resource, given its name or ID in the path. A deleted cluster with the same
 * name doesn't count as the owner.
 */
const OWNER_LOOKUPS: { readonly [S in Exclude<RouteSubject, 'caller' | 'site'>]: OwnerLookup } = {
  cluster: (_context, cluster) => ({ cluster }),
  host: ownerOfHost,
  run: ({ db }, id) => readOwningCluster(db, 'run', id),
  forecast: ({ db }, id) => readOwningCluster(db, 'forecast', id),
  request: ({ db }, id) => readOwningCluster(db, 'request', id),
  rollout: ownerOfRollout,
  token: ownerOfToken,
  access: ownerOfToken,
  // These resources are never named in a path.
  snapshot: noOwner,
  firing: noOwner,
  certificate: noOwner,
  version: noOwner,
  secret: noOwner,
  event: noOwner,
}

/** The fields of a list item that identify its cluster. */
type Item = {
  readonly earlierCluster?: boolean
  readonly cluster?: string | null
  readonly name?: string
  readonly id?: string
}

const ownerOf = async (
  context: Deps,
  subject: RouteSubject,
  { cluster = null, name, id, earlierCluster }: Item,
): Promise<Owner> => {
  if (earlierCluster === true) return null
  if (subject === 'cluster') return { cluster: name ?? null }
  return subject === 'token' || subject === 'access' ? ownerOfToken(context, id ?? '', null) : { cluster }
}

const resourceIdOf = ({ params }: FastifyRequest): string | undefined => {
  const { name, id } = params as { readonly name?: string; readonly id?: string }
  return name ?? id
}

const subjectOf = ({ routeOptions }: FastifyRequest): RouteSubject =>
  routeOptions.config.route?.about ?? 'site'

/** Returns the cluster that a request targets, or null if it targets none or the named resource doesn't exist. */
export const targetClusterOf = async (context: Deps, request: FastifyRequest): Promise<string | null> => {
  const subject = subjectOf(request)
  const resourceId = resourceIdOf(request)
  if (subject === 'caller' || subject === 'site' || resourceId === undefined) return request.principal.cluster
  const { snapshot: name = null } = request.params as { readonly snapshot?: string }
  if (findEarlierClusterBackup(context.state, request.principal, { cluster: resourceId, name }) !== undefined)
    return null
  return (await OWNER_LOOKUPS[subject](context, resourceId, request.principal.cluster))?.cluster ?? null
}

/**
 * Rejects a cluster-scoped token's request for anything outside its cluster. Resources of other clusters get
 * the same response as nonexistent ones.
 */
export const enforceClusterScope = async (context: Deps, request: FastifyRequest): Promise<void> => {
  const { cluster } = request.principal
  const subject = subjectOf(request)
  if (cluster === null || subject === 'caller') return
  const only = `your token is only for cluster ${cluster}`
  if (subject === 'site')
    throw new DroverError('auth.forbidden', `${only}, and this doesn't belong to any cluster`)
  const resourceId = resourceIdOf(request)
  if (
    resourceId !== undefined &&
    (await OWNER_LOOKUPS[subject](context, resourceId, cluster))?.cluster !== cluster
  )
    throw new DroverError('resource.unknown', `${only}, and this isn't part of it`)
}

/**
 * Rejects `restore --onto` for a cluster-scoped token, because it adds a host to the cluster. The error
 * doesn't depend on the host, so it reveals no host names.
 */
export const rejectScopedRestoreOnto = (
  { cluster }: FastifyRequest['principal'],
  onto: string | undefined,
): void => {
  if (cluster !== null && onto !== undefined)
    throw new DroverError(
      'auth.forbidden',
      `your token is only for cluster ${cluster}, and --onto adds a host to it: that needs a token for all clusters`,
    )
}

/** Removes the items of other clusters from a list response if the token is cluster-scoped. */
export const filterToClusterScope = async (
  context: Deps,
  request: FastifyRequest,
  response: unknown,
): Promise<unknown> => {
  const { cluster } = request.principal
  // A public route has no subject, although signing in gives its request a principal.
  const { about: subject = 'caller', gives } = request.routeOptions.config.route ?? {}
  if (
    cluster === null ||
    gives !== undefined ||
    ['caller', 'rollout'].includes(subject) ||
    resourceIdOf(request) !== undefined
  )
    return response
  if (!Array.isArray(response))
    throw new Error(`${request.url} doesn't return a list, so it can't be filtered by cluster`)
  const items: readonly Item[] = response
  const owners = await Promise.all(items.map((item) => ownerOf(context, subject, item)))
  return items.filter((_, at) => owners[at]?.cluster === cluster)
}

/**
 * Returns true if the caller may see an event. A cluster-scoped token sees the events of its cluster and of
 * that cluster's current hosts.
 */
export const canSeeEvent = (context: Deps, { principal }: FastifyRequest, event: Event): boolean => {
  if (principal.cluster === null) return true
  const host = event.host === null ? null : hostByName(context.state, event.host)
  const owner = event.cluster ?? (host === null ? null : clusterOfHost(context.state, host.id)?.name)
  return owner === principal.cluster
}

/**
 * Returns the sequence number after which an event stream resumes. For a cluster-scoped token it skips to
 * that cluster's first event, so that the token sees no events of a deleted cluster with the same name.
 */
export const scopedResumeSeq = async (
  { db }: Deps,
  { principal }: FastifyRequest,
  after: number,
): Promise<number> =>
  principal.cluster === null ? after : Math.max(after, (await readFirstEventSeq(db, principal.cluster)) - 1)
