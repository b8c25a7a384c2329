import type { HostId } from '../base/ids.ts'
import type { Message } from '../message.ts'
import type { ActionKey } from './plan.ts'

/** How many times an action was sent, succeeded and failed. */
export type AttemptCounts = {
  readonly sent: number
  readonly done: number
  readonly failed: number
  /** A failure that no retry can fix, with which the run stops once it has nothing else to do. */
  readonly error?: Message
}
export type RunState =
  | { readonly kind: 'running' | 'waiting' }
  /**
   * `left` lists the k3s agents that were skipped because they were unreachable. They catch up when they
   * reconnect. Omitted when empty.
   */
  | { readonly kind: 'done'; readonly left?: readonly HostId[] }
  /**
   * `offline`: a cluster that may be switched off had no server online. `wait`: a wait has timed out, votes
   * were missing, or a new plan wasn't usable.
   */
  | { readonly kind: 'asking'; readonly said: Message; readonly cause?: 'offline' | 'wait' }
  | { readonly kind: 'failed'; readonly said: Message }
  /** `cause` is omitted if a user paused the run. */
  | { readonly kind: 'paused'; readonly said: Message; readonly cause?: 'database-restore' | 'shutdown' }
  | { readonly kind: 'cancelled' | 'superseded'; readonly by: string }
/** The execution of an approved plan. */
export type Run = {
  readonly id: string
  readonly planId: string
  readonly attempts: Readonly<Record<ActionKey, AttemptCounts>>
  readonly state: RunState
}
