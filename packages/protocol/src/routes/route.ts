import type { Permission } from '../roles.ts'
import type { RouteSubject } from './subject.ts'

/** A route's rate-limit class. Each class has its own budget. */
export type RateClass =
  | 'general'
  | 'download'
  | 'plan'
  | 'apply'
  | 'kubeconfig'
  | 'join-token'
  | 'copy'
  | 'sign-in'

/**
 * A route is open to everyone, to a host with an order's ticket, or to a user whose token covers the route's
 * resource.
 */
type AccessRule =
  | { readonly right: 'public' | 'ticket'; readonly about?: never }
  | { readonly right: Exclude<Permission, 'public' | 'ticket'>; readonly about: RouteSubject }

/** A route's metadata. Its request and response schemas are in `schemas.ts`. */
export type Route = AccessRule & {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** The path template, with `:name` parameters. */
  readonly path: `/${string}`
  /** One line for OpenAPI. */
  readonly summary: string
  /** The HTTP status on success. Defaults to 200. */
  readonly status?: 201 | 202
  /** The rate-limit budget that a request uses in addition to the general one. */
  readonly rate?: RateClass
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
  readonly isPacked?: true
  /** The response contains a secret, so it is never stored for idempotent replay. */
  readonly answersSecret?: true
}
