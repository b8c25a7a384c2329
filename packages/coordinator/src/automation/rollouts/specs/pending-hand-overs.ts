// A cluster that skips the spec with `managed: false` deletes the add-on's objects when a later spec leaves
// the entry out. Its target therefore lists the hand-over, and that later spec is refused until it has arrived.
import { isDeepStrictEqual } from 'node:util'
import type { ClusterSpec, Finding } from '@drover/protocol'
import { createAddonReader, type Template, type TemplateHost } from '@drover/protocol/templates'
import { findSkippedHandOvers, refuseEntryRemoval } from '../../../core/planner/addons/hand-over.ts'
import { mayStillStart } from '../../../core/rollouts/control.ts'
import type { RolloutItem } from '../../../core/rollouts/rollout.ts'
import { NO_TARGET } from '../../../core/templates/target.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import type { TargetChange } from '../../../store/templates.ts'
import { memoizeByIdentity } from '../../../system/memoize.ts'
import { openSpecRollouts, specParamsOf } from './params.ts'

const addonReaderOf = memoizeByIdentity(createAddonReader)

export const handOversFor = (revision: Template, host: TemplateHost): readonly string[] =>
  addonReaderOf(revision)(host).flatMap(({ name, managed }) => (managed ? [] : name))

const membersOf = (
  { clusters, hosts }: FleetState,
  template: Template,
): readonly (readonly [cluster: string, TemplateHost])[] =>
  [...clusters.values()].flatMap(({ name, resolved }) => {
    const host = hosts.get(resolved.seed)
    return resolved.template?.name === template.name && host !== undefined ? [[name, host] as const] : []
  })

const skippedHandOversOf = (
  { clusters, targets }: FleetState,
  cluster: string,
  next: readonly { readonly name: string }[],
): readonly string[] =>
  findSkippedHandOvers({
    current: clusters.get(cluster)?.spec.addons ?? [],
    pending: targets.get(cluster)?.handOvers ?? [],
    next,
  })

export const checkPendingHandOvers = (
  state: FleetState,
  { cluster, addons = [] }: ClusterSpec,
): readonly Finding[] =>
  skippedHandOversOf(state, cluster, addons).map((name) => refuseEntryRemoval(name, [cluster]))

/** Refuses the whole revision, because a box that was only left out could never catch up. */
export const checkTemplateHandOvers = (state: FleetState, revision: Template): readonly Finding[] => {
  const skipped = membersOf(state, revision).flatMap(([cluster, host]) =>
    skippedHandOversOf(state, cluster, addonReaderOf(revision)(host)).map((addon) => ({ addon, cluster })),
  )
  return [...Map.groupBy(skipped, ({ addon }) => addon)].map(([addon, group]) =>
    refuseEntryRemoval(addon, group.map(({ cluster }) => cluster).toSorted()),
  )
}

/** Records the hand-overs of approved specs and revisions. A spec that manages the add-on again ends one. */
export const handOverChangesOf = (
  state: FleetState,
  items: readonly RolloutItem[],
  revisions: readonly Template[],
): readonly TargetChange[] => {
  const approved = new Map<string, readonly string[]>([
    ...revisions.flatMap((revision) =>
      membersOf(state, revision).map(([cluster, host]) => [cluster, handOversFor(revision, host)] as const),
    ),
    ...items
      .filter((item) => item.state !== 'skipped')
      .map((item) => [item.name, specParamsOf(item).handsOver] as const),
  ])
  return [...approved].flatMap(([cluster, pending]) => {
    const current = state.clusters.get(cluster)?.spec.addons ?? []
    const handOvers = findSkippedHandOvers({ current, pending, next: [] })
    const before = state.targets.get(cluster) ?? NO_TARGET
    return isDeepStrictEqual(before.handOvers, handOvers) ? [] : { cluster, target: { ...before, handOvers } }
  })
}

/** Before 0.26.0, hand-overs weren't stored, but followed from the open rollouts and the templates. */
export const legacyHandOversOf = (state: FleetState): readonly TargetChange[] =>
  handOverChangesOf(
    state,
    openSpecRollouts(state).flatMap(({ items }) => items.filter(mayStillStart)),
    [...state.templates.values()].map(({ current }) => current),
  ).filter(({ cluster }) => !state.targets.has(cluster))
