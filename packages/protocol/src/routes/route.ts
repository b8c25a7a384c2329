import type * as z from 'zod'
import type { ErrorCode } from '../errors/index.ts'
import type { Permission } from '../api/roles.ts'
import { ClusterNameSchema, NameSchema } from '../base/ids.ts'
import { PlanSchema } from '../resources/plan.ts'

/**
 * The kind of resource that a route acts on. A token scoped to one cluster sees only that cluster's
 * resources. `caller` means the caller itself, and `site` means resources that belong to no cluster.
 */
export type RouteSubject =
  | 'cluster'
  | 'host'
  | 'run'
  | 'rollout'
  | 'forecast'
  | 'request'
  | 'snapshot'
  | 'firing'
  | 'certificate'
  | 'version'
  | 'secret'
  | 'event'
  | 'token'
  | 'access'
  | 'caller'
  | 'site'

/** A route's rate-limit class. Each class has its own budget. */
export type RateLimitClass =
  | 'general'
  | 'download'
  | 'plan'
  | 'apply'
  | 'kubeconfig'
  | 'personal-kubeconfig'
  | 'join-token'
  | 'copy'
  | 'sign-in'

/**
 * Who may call a route: everyone (`public`), a host with the credential that it received with a step
 * (`ticket`), or a user whose token covers the route's resource.
 */
type AccessRule =
  | { readonly right: 'public' | 'ticket'; readonly about?: never }
  | { readonly right: Exclude<Permission, 'public' | 'ticket'>; readonly about: RouteSubject }

/** Defines a route. Validation, authorisation, OpenAPI and the typed clients are all derived from it. */
export type Route = AccessRule & {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** The path template, with `:name` parameters. */
  readonly path: `/${string}`
  /** One line for OpenAPI. */
  readonly summary: string
  /** The HTTP status on success. Defaults to 200. */
  readonly status?: 201 | 202
  /** The rate-limit budget that a request uses in addition to the general one. */
  readonly rate?: RateLimitClass
  /** The maximum body size in bytes. Defaults to the coordinator's global limit. */
  readonly bodyLimit?: number
  /** The body is a streamed file, and the upload doesn't time out while data keeps arriving. */
  readonly takes?: 'file'
  /** The body may also be a raw YAML spec. */
  readonly takesSpec?: true
  /**
   * Set if the response is not JSON but a file, or a server-sent event stream that lasts until the client
   * disconnects.
   */
  readonly gives?: 'file' | 'events'
  /** Many clients get the same response, so it is compressed once for all that accept gzip. */
  readonly isCompressed?: true
  /** The response contains a secret, so it is never stored for idempotent replay. */
  readonly returnsSecret?: true
  /**
   * Set if a signed-in browser may call the route, subject to its role. Such a route may return a new secret
   * that expires or can be revoked, but never a stored one.
   */
  readonly allowsWebSession?: true
  /** One schema for each path parameter. */
  readonly params?: Readonly<Record<string, z.ZodType<string, string>>>
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
  readonly response?: z.ZodType
  /** Describes a successful response for OpenAPI. */
  readonly returns: string
  /** The media type, if the response is not JSON. */
  readonly media?: string
  /** The errors that are specific to this route. `routeErrorCodes` adds the common ones. */
  readonly errors?: readonly ErrorCode[]
}

export type Routes = Readonly<Record<string, Route>>

// The fields that many routes share.

export const READS_CLUSTER = {
  method: 'GET',
  right: 'read',
  about: 'cluster',
  params: { name: ClusterNameSchema },
} as const

export const OPERATES_CLUSTER = {
  method: 'POST',
  right: 'operate',
  about: 'cluster',
  params: { name: ClusterNameSchema },
} as const

export const READS_HOST = {
  method: 'GET',
  right: 'read',
  about: 'host',
  params: { name: NameSchema },
} as const

export const OPERATES_HOST = {
  method: 'POST',
  right: 'operate',
  about: 'host',
  params: { name: NameSchema },
} as const

export const RETURNS_PLAN = {
  status: 201,
  rate: 'plan',
  response: PlanSchema,
  returns: 'The plan; nothing changes until you approve it',
} as const

export const RETURNS_FILE = {
  rate: 'download',
  gives: 'file',
  media: 'application/octet-stream',
} as const

/** The errors that any route can return. */
const COMMON_ERRORS = [
  'request.invalid',
  'auth.forbidden',
  'request.host',
  'request.level',
  'request.rate',
  'storage.full',
  'internal',
] as const satisfies readonly ErrorCode[]

/** The errors implied by a route's access rule: an invalid token, or a token for another cluster. */
const authErrorCodes = ({ right, about, path }: Route): readonly ErrorCode[] => {
  if (right === 'public') return []
  if (right === 'ticket') return ['copy.ticket']
  return about !== 'site' && path.includes(':') ? ['auth.missing', 'resource.unknown'] : ['auth.missing']
}

/**
 * Returns every error that a route can respond with. Any other error is a bug: the coordinator logs it, and a
 * test that sees it fails.
 */
export const routeErrorCodes = (route: Route): readonly ErrorCode[] => {
  const { method, returnsSecret, errors = [] } = route
  const groups: readonly (readonly ErrorCode[])[] = [
    COMMON_ERRORS,
    authErrorCodes(route),
    route.query !== undefined && 'cluster' in route.query.shape ? ['resource.unknown'] : [],
    method === 'GET' ? [] : ['request.json', 'request.media', 'request.too-large'],
    method === 'POST' && returnsSecret !== true ? ['idempotency.conflict'] : [],
    errors,
  ]
  return [...new Set(groups.flat())]
}
