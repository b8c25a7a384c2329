import type { FastifyRequest } from 'fastify'
import { DroverError, type Event, type Subject } from '@drover/protocol'
import type { Context } from '../context.ts'
import { readOwner } from '../store/cluster-identities.ts'
import { readFirstEvent } from '../store/events.ts'
import { findEarlierCopy } from '../world/find-copy.ts'
import { clusterOf, hostByName } from '../world/world.ts'

// Cluster-scoped tokens are enforced only in this file, based on each route's subject in the route table.

type Owner = { readonly cluster: string | null } | null
type Find = (context: Context, name: string) => Owner | Promise<Owner>

const ofHost: Find = ({ world }, name) => {
  const host = hostByName(world, name)
  return { cluster: host === null ? null : (clusterOf(world, host.id)?.name ?? null) }
}
const ofToken: Find = async ({ db }, id) =>
  (await readOwner(db, 'api_token', id)) ?? readOwner(db, 'join_token', id)

const never: Find = () => null

/**
 * Finds the cluster that owns a resource, given its name or ID in the path. A deleted cluster with the same
 * name doesn't count as the owner.
 */
const NAMED: { readonly [S in Exclude<Subject, 'caller' | 'site'>]: Find } = {
  cluster: (_context, cluster) => ({ cluster }),
  host: ofHost,
  run: ({ db }, id) => readOwner(db, 'run', id),
  forecast: ({ db }, id) => readOwner(db, 'forecast', id),
  request: ({ db }, id) => readOwner(db, 'request', id),
  token: ofToken,
  access: ofToken,
  // These resources are never named in a path.
  snapshot: never,
  firing: never,
  certificate: never,
  version: never,
  event: never,
}

/** The fields of a list item that identify its cluster. */
type Item = {
  readonly earlierCluster?: boolean
  readonly cluster?: string | null
  readonly name?: string
  readonly id?: string
}

const ownerOf = async (
  context: Context,
  about: Subject,
  { cluster = null, name, id, earlierCluster }: Item,
): Promise<Owner> => {
  if (earlierCluster === true) return null
  if (about === 'cluster') return { cluster: name ?? null }
  return about === 'token' || about === 'access' ? ofToken(context, id ?? '') : { cluster }
}

const placeIn = ({ params }: FastifyRequest): string | undefined => {
  const { name, id } = params as { readonly name?: string; readonly id?: string }
  return name ?? id
}

const subjectOf = ({ routeOptions }: FastifyRequest): Subject => routeOptions.config.route?.about ?? 'site'

/**
 * Returns the cluster that a request targets, or null if it targets none or the named resource doesn't exist.
 */
export const clusterAsked = async (context: Context, request: FastifyRequest): Promise<string | null> => {
  const [about, place] = [subjectOf(request), placeIn(request)]
  if (about === 'caller' || about === 'site' || place === undefined) return request.principal.cluster
  const { snapshot: name = null } = request.params as { readonly snapshot?: string }
  if (findEarlierCopy(context.world, request.principal, { cluster: place, name }) !== undefined) return null
  return (await NAMED[about](context, place))?.cluster ?? null
}

/**
 * Rejects a cluster-scoped token's request for anything outside its cluster. Resources of other clusters get
 * the same response as nonexistent ones.
 */
export const refuseOutside = async (context: Context, request: FastifyRequest): Promise<void> => {
  const { cluster } = request.principal
  const about = subjectOf(request)
  if (cluster === null || about === 'caller') return
  const only = `your token is only for cluster ${cluster}`
  if (about === 'site')
    throw new DroverError('auth.forbidden', `${only}, and this doesn't belong to any cluster`)
  const place = placeIn(request)
  if (place !== undefined && (await NAMED[about](context, place))?.cluster !== cluster)
    throw new DroverError('resource.unknown', `${only}, and this isn't part of it`)
}

/**
 * Rejects `restore --onto` for a cluster-scoped token, because it adds a host to the cluster. The error
 * doesn't depend on the host, so it reveals no host names.
 */
export const refuseOnto = ({ cluster }: FastifyRequest['principal'], onto: string | undefined): void => {
  if (cluster !== null && onto !== undefined)
    throw new DroverError(
      'auth.forbidden',
      `your token is only for cluster ${cluster}, and --onto adds a host to it: that needs a token for all clusters`,
    )
}

/** Removes the items of other clusters from a list response if the token is cluster-scoped. */
export const withinCluster = async (
  context: Context,
  request: FastifyRequest,
  answer: unknown,
): Promise<unknown> => {
  const { cluster } = request.principal
  const about = subjectOf(request)
  const isStream = request.routeOptions.config.route?.gives !== undefined
  if (cluster === null || isStream || about === 'caller' || placeIn(request) !== undefined) return answer
  if (!Array.isArray(answer)) throw new Error(`${request.url} answers with no list: whose is it?`)
  const items: readonly Item[] = answer
  const owners = await Promise.all(items.map((item) => ownerOf(context, about, item)))
  return items.filter((_, at) => owners[at]?.cluster === cluster)
}

/**
 * Returns true if the caller may see an event. A cluster-scoped token sees the events of its cluster and of
 * that cluster's current hosts.
 */
export const maySee = (context: Context, { principal }: FastifyRequest, event: Event): boolean => {
  if (principal.cluster === null) return true
  const host = event.host === null ? null : hostByName(context.world, event.host)
  const owner = event.cluster ?? (host === null ? null : clusterOf(context.world, host.id)?.name)
  return owner === principal.cluster
}

/**
 * Returns the sequence number after which an event stream resumes. A cluster-scoped token gets no events of
 * deleted clusters with the same name.
 */
export const resumeAfter = async (
  { db }: Context,
  { principal }: FastifyRequest,
  after: number,
): Promise<number> =>
  principal.cluster === null ? after : Math.max(after, (await readFirstEvent(db, principal.cluster)) - 1)
