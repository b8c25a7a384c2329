// A cluster that skips the spec with `managed: false` deletes the add-on's objects when a later spec leaves
// the entry out. Its target therefore lists the hand-over, and that later spec is refused until it has arrived.
import { isDeepStrictEqual } from 'node:util'
import { type ClusterSpec, createMessage, type Finding } from '@drover/protocol'
import { createAddonReader, type Template, type TemplateHost } from '@drover/protocol/templates'
import {
  findSkippedHandOvers,
  handedOverAddonsOf,
  isFileOf,
  refuseEntryRemoval,
} from '../../../core/planner/addons/hand-over.ts'
import { finding } from '../../../core/planner/finding.ts'
import { mayStillStart } from '../../../core/rollouts/control.ts'
import type { RolloutItem } from '../../../core/rollouts/rollout.ts'
import { NO_TARGET } from '../../../core/templates/target.ts'
import { revisionsKeptFor, type TemplateRevision } from '../../../core/templates/template.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../../fleet/state/queries.ts'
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

/** A box that has the hand-over's spec may be in the middle of its run, or have been switched off in it. */
const unfinishedHandOversOf = (
  state: FleetState,
  cluster: string,
  next: readonly { readonly name: string }[],
): readonly string[] => {
  const row = state.clusters.get(cluster)
  if (row === undefined) return []
  const isListed = (name: string): boolean => next.some((addon) => addon.name === name)
  const files = memberHostsOf(state, row.resolved.roles).flatMap(({ facts }) =>
    Object.keys(facts?.value.facts.manifests ?? {}),
  )
  return handedOverAddonsOf(row.spec)
    .filter(
      (addon) => !isListed(addon.name) && files.some((file) => isFileOf(addon, file) && !isListed(file)),
    )
    .map(({ name }) => name)
}

export const checkPendingHandOvers = (
  state: FleetState,
  { cluster, addons = [] }: ClusterSpec,
): readonly Finding[] =>
  skippedHandOversOf(state, cluster, addons).map((name) => refuseEntryRemoval(name, [cluster]))

/** Until a hand-over's revision is proven, a new box gets an older one, and so the add-on. */
const skippedByNewBoxes = (
  state: FleetState,
  revision: TemplateRevision,
  host: TemplateHost,
): readonly string[] => {
  const record = state.templates.get(revision.name)
  const { proven } = revisionsKeptFor(revision, record, state.rollouts.get(record?.rollout ?? ''))
  if (record === undefined || proven === null) return []
  return findSkippedHandOvers({
    current: addonReaderOf(proven)(host),
    pending: handOversFor(record.current, host),
    next: addonReaderOf(revision)(host),
  })
}

/** Refuses the whole revision, because a box that was only left out could never catch up. */
export const checkTemplateHandOvers = (state: FleetState, revision: TemplateRevision): readonly Finding[] => {
  const members = membersOf(state, revision)
  const skipped = members.flatMap(([cluster, host]) => {
    const next = addonReaderOf(revision)(host)
    return [...skippedHandOversOf(state, cluster, next), ...unfinishedHandOversOf(state, cluster, next)].map(
      (addon) => ({ addon, cluster }),
    )
  })
  if (skipped.length === 0)
    return [...new Set(members.flatMap(([, host]) => skippedByNewBoxes(state, revision, host)))].map((name) =>
      finding('fatal', createMessage('finding.hand-over-unproven', { name })),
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
