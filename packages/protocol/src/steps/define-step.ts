import * as z from 'zod'
import type { HostId, Ms } from '../base/ids.ts'
import { once } from '../base/once.ts'
import type { Message } from '../message.ts'
import type { View, ClusterViewPatch } from '../facts/view.ts'
import { TIME_LIMITS_MS } from '../base/time-limits.ts'

/**
 * How disruptive a step is, which determines what may run concurrently. Only one `disrupt`, `membership` or
 * `destroy` change runs on a cluster's servers at a time.
 */
export type StepClass = 'observe' | 'prepare' | 'disrupt' | 'membership' | 'destroy'
/**
 * The consent that a step needs on the host: none, confirmation by a local user, or a grant from the holder
 * of the operator key.
 */
type RequiredHostConsent = 'allow' | 'confirm' | 'grant'
/**
 * A host runs one order at a time from each queue. `main` is for cluster changes, `side` for long work such
 * as transfers and drills, and `volumes` for volume data, which can take hours. `downloads` prepares
 * upgrades. `urgent` is for steps that must not wait for the other queues.
 */
export type StepQueue = 'main' | 'side' | 'volumes' | 'downloads' | 'urgent'
/** A resource that a step creates, changes or removes on the host. */
export type HostChange = {
  readonly what: 'file' | 'unit' | 'link' | 'route' | 'rule' | 'process' | 'member' | 'node'
  readonly name: string
  readonly how: 'made' | 'changed' | 'removed'
}

/**
 * The side-effect-free part of a step's definition. The four operations that touch a host are implemented in
 * the agent package.
 */
export type StepDefinition<K extends string, P, R> = {
  readonly kind: K
  readonly params: z.ZodType<P>
  readonly result: z.ZodType<R>
  readonly class: (params: P) => StepClass
  readonly consent: RequiredHostConsent
  /** No plan contains the step. It needs no approval, and the planner doesn't wait for it. */
  readonly background?: true
  /**
   * The step needs no cluster, so its orders may be for `NO_CLUSTER`. A host runs such orders whichever
   * cluster it belongs to, by default in parallel with its other steps.
   */
  readonly anyHost?: true
  /**
   * Chooses the host's queue. By default that is `main`, or `side` for an order without a cluster.
   * `isDraining` says whether the host is draining a Node.
   */
  readonly queue?: (params: P, isDraining: () => boolean) => StepQueue
  /**
   * Returns the values that must match the approved plan, for a step whose host or params may change during a
   * run. By default the host and all params must match.
   */
  readonly approvalIdentity?: (params: P, host: HostId) => readonly unknown[]
  /** Describes the step for plans, logs and docs. */
  readonly describe: (params: P) => Message
  readonly touches: (params: P) => readonly HostChange[]
  /**
   * Predicts how the step changes the cluster's observed state, so that the planner can plan the steps after
   * it.
   */
  readonly effect: (view: View, host: HostId, params: P) => ClusterViewPatch
  /** The names of the secrets that are sent encrypted along with the params. */
  readonly secrets: (params: P) => readonly string[]
  /** How long the step may go without progress. While it makes progress, it may last `maxDurationMs(timeout)`. */
  readonly timeout: Ms
  readonly undo: 'undoes' | { readonly irreversible: Message }
  /** One sentence for the reference page. */
  readonly summary: string
  /** A complete, valid example of the params, used by the docs, wire-format fixtures and contract tests. */
  readonly example: NoInfer<P>
}

/** A step definition whose schemas are built on first use, to save memory. */
type LazyStepDefinition<K extends string, P, R> = Omit<
  StepDefinition<K, P, R>,
  'params' | 'result' | 'timeout' | 'consent' | 'secrets' | 'effect' | 'example'
> & {
  readonly timeout?: Ms
  /** Default: `allow`. */
  readonly consent?: RequiredHostConsent
  /** Default: none. */
  readonly secrets?: (params: P) => readonly string[]
  readonly params: () => z.ZodType<P>
  /** Default: an empty object. */
  readonly result?: () => z.ZodType<R>
  /** Default: no change that the planner can see. */
  readonly effect?: StepDefinition<K, P, R>['effect']
  /** A function for an example that is costly to compute. */
  readonly example: NoInfer<P> | (() => NoInfer<P>)
}

/** Defines a step, keeping its literal kind and inferring the params and result types from the schemas. */
export const defineStep = <const K extends string, P, R = Record<string, never>>(
  definition: LazyStepDefinition<K, P, R>,
): StepDefinition<K, P, NoInfer<R>> => {
  const params = once(definition.params)
  const result = once(definition.result ?? (() => z.strictObject({}) as z.ZodType<R>))
  return Object.freeze({
    timeout: TIME_LIMITS_MS.step,
    consent: 'allow',
    secrets: () => [],
    effect: () => ({}),
    ...definition,
    get params() {
      return params()
    },
    get result() {
      return result()
    },
    get example() {
      return definition.example instanceof Function ? definition.example() : definition.example
    },
  })
}
