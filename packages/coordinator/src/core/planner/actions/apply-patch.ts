import {
  type Action,
  type HostFacts,
  type HostId,
  type HostView,
  isStepKind,
  splitFactsBySource,
  type Time,
  type View,
  type ClusterViewPatch,
} from '@drover/protocol'
import { stepDefinitionOf } from '../step-of.ts'

type Hosts = Record<HostId, HostView>

/**
 * Merges facts into a host's state. Facts that the host reports itself also mark it as online and not cloned.
 * Facts that other hosts report about it don't.
 */
const patchHost = (host: HostView, facts: Partial<HostFacts>, now: Time): HostView => {
  const { own, external } = splitFactsBySource(facts)
  if (Object.keys(own).length === 0) return { ...host, external: { ...host.external, ...external } }
  return {
    ...host,
    ...(host.clone === true ? { clone: false } : {}),
    online: host.online.value ? host.online : { value: true, seenAt: now },
    own: { ...host.own, ...own },
    seenAt: now,
    external: { ...host.external, ...external },
  }
}

const patchInto = (
  view: View,
  hosts: Hosts,
  step: { readonly patch: ClusterViewPatch; readonly now: Time },
): View => {
  for (const [key, facts] of Object.entries(step.patch.hosts ?? {})) {
    const id = key as HostId
    const host = hosts[id]
    if (host !== undefined) hosts[id] = patchHost(host, facts, step.now)
  }
  if (step.patch.cluster === undefined) return view
  const facts = Object.entries(step.patch.cluster).map(([name, value]) => [name, { value, seenAt: step.now }])
  return { ...view, facts: { ...view.facts, ...(Object.fromEntries(facts) as View['facts']) } }
}

/**
 * Applies fact updates to the cluster state in order. Each fact is replaced entirely and marked as seen at
 * `now`. Unknown hosts are ignored, and the host table is copied only once.
 */
export const applyPatches = (view: View, patches: readonly ClusterViewPatch[], now: Time): View => {
  const hosts: Hosts = { ...view.hosts }
  let next: View = { ...view, hosts }
  for (const patch of patches) next = patchInto(next, hosts, { patch, now })
  return next
}

/** Returns the effect that a step's definition predicts for an action. */
export const predictedEffectOf = (view: View, action: Action): ClusterViewPatch =>
  isStepKind(action.kind) ? stepDefinitionOf(action.kind).effect(view, action.host, action.params) : {}

/** Returns the predicted view after all the actions. Each effect sees the earlier ones. */
export const applyPredictedEffects = (view: View, actions: readonly Action[], now: Time): View => {
  const hosts: Hosts = { ...view.hosts }
  let next: View = { ...view, hosts }
  for (const action of actions) next = patchInto(next, hosts, { patch: predictedEffectOf(next, action), now })
  return next
}
