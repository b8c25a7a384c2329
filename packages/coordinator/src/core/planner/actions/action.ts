import {
  type ActionOfKind,
  canonicalJson,
  type HostId,
  type Json,
  type Message,
  type StepClass,
  type StepKind,
  type StepParams,
} from '@drover/protocol'
import { stepDefinitionOf } from '../step-of.ts'

/** True for the step classes that may run on only one of a cluster's servers at a time. */
export const isDisruptive = (kind: StepClass): boolean =>
  kind === 'disrupt' || kind === 'membership' || kind === 'destroy'

/** An action's identity: `kind@host#` followed by the canonical JSON of its params. */
export const actionKey = (kind: StepKind, host: HostId, params: Json): string =>
  `${kind}@${host}#${canonicalJson(params)}`

/**
 * Builds an action (one step for one host). Its step class, such as `disrupt`, is derived from the params. If
 * the params name a user request, that request is what authorizes the action.
 */
export const makeAction = <K extends StepKind>(
  step: readonly [kind: K, host: HostId],
  params: StepParams<K>,
  why: Message,
): ActionOfKind<K> => {
  const [kind, host] = step
  const stepClass = stepDefinitionOf(kind).class(params)
  return {
    key: actionKey(kind, host, params as Json),
    kind,
    host,
    params,
    class: stepClass,
    why,
    change: isDisruptive(stepClass) ? host : null,
    ...('request' in params ? { authority: { kind: 'request' } } : {}),
  }
}
