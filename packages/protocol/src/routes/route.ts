import type { Right } from '../roles.ts'
import type { Subject } from './subject.ts'

/** What kind of asking a route is; each kind has a budget of its own. */
export type RateClass =
  | 'general'
  | 'download'
  | 'plan'
  | 'apply'
  | 'kubeconfig'
  | 'join-token'
  | 'copy'
  | 'sign-in'

/** Who may ask: everybody, the host of an order, or a person with a token for what the route is about. */
type Guard =
  | { readonly right: 'public' | 'ticket'; readonly about?: never }
  | { readonly right: Exclude<Right, 'public' | 'ticket'>; readonly about: Subject }

/** All that is said of a route but the shapes of what travels: those are in `shapes.ts`. */
export type Route = Guard & {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** With `:name` places. */
  readonly path: `/${string}`
  /** One line for OpenAPI. */
  readonly summary: string
  /** Status of a good answer; 200 without it. */
  readonly status?: 201 | 202
  /** The budget that a request spends, beside the general one; general alone without it. */
  readonly rate?: RateClass
  /** The longest body, in bytes; without it what the coordinator takes everywhere. */
  readonly bodyLimit?: number
  /** The body is a file of any length: it may take as long as it moves. */
  readonly takes?: 'file'
  /** The body may also be the text of a spec itself, as YAML. */
  readonly takesSpec?: true
  /** The answer is no JSON: a file, or server-sent events that go on until their reader leaves. */
  readonly gives?: 'file' | 'events'
  /** The answer is the same for many readers: it is compressed once for all who take gzip. */
  readonly isPacked?: true
  /** The answer holds a secret: it is never stored for replay. */
  readonly answersSecret?: true
}
