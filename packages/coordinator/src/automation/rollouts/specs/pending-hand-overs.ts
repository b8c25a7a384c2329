// A cluster that skips the spec with `managed: false` deletes the add-on's objects when a later spec leaves
// the entry out. These checks refuse that later spec until the cluster has applied the hand-over.
import type { ClusterSpec, Finding } from '@drover/protocol'
import { createAddonReader, type Template } from '@drover/protocol/templates'
import { findSkippedHandOvers, refuseEntryRemoval } from '../../../core/planner/addons/hand-over.ts'
import { mayStillStart } from '../../../core/rollouts/control.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { openSpecRollouts, specParamsOf } from './params.ts'

/** Refuses a spec that leaves out an add-on which an open rollout has yet to hand over in this cluster. */
export const checkRolloutHandOvers = (state: FleetState, spec: ClusterSpec): readonly Finding[] => {
  const current = state.clusters.get(spec.cluster)?.spec.addons
  if (current === undefined) return []
  const pending = openSpecRollouts(state)
    .flatMap(({ items }) => items.filter((item) => item.name === spec.cluster && mayStillStart(item)))
    .flatMap((item) => specParamsOf(item).handsOver)
  const skipped = findSkippedHandOvers({ current, pending, next: spec.addons ?? [] })
  return skipped.map((name) => refuseEntryRemoval(name, [spec.cluster]))
}

/**
 * Refuses a revision that leaves out an add-on which the template hands over, while one of its clusters still
 * manages that add-on. This includes clusters that are in no rollout, as after a cancellation.
 */
export const checkTemplateHandOvers = (state: FleetState, revision: Template): readonly Finding[] => {
  const approved = state.templates.get(revision.name)?.current
  if (approved === undefined) return []
  const approvedAddonsOf = createAddonReader(approved)
  const nextAddonsOf = createAddonReader(revision)
  const skipped = [...state.clusters.values()].flatMap(({ name: cluster, spec, resolved }) => {
    const host = state.hosts.get(resolved.seed)
    if (resolved.template?.name !== revision.name || host === undefined) return []
    const pending = approvedAddonsOf(host).flatMap(({ name, managed }) => (managed ? [] : [name]))
    const addons = findSkippedHandOvers({ current: spec.addons ?? [], pending, next: nextAddonsOf(host) })
    return addons.map((addon) => ({ addon, cluster }))
  })
  return [...Map.groupBy(skipped, ({ addon }) => addon)].map(([addon, group]) =>
    refuseEntryRemoval(addon, group.map(({ cluster }) => cluster).toSorted()),
  )
}
