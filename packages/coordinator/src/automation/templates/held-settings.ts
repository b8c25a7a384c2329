// Keeps a setting that has broken the boxes that have it from reaching others.
import { createMessage, formatMessage, formatNameList } from '@drover/protocol'
import { findClusterItem } from '../../clusters/auto-patch/release-rollouts.ts'
import { templateDraftOf } from '../../clusters/templates.ts'
import { isFalse } from '../../core/health/verdict.ts'
import { baselineOf, isApplicationFault, isUndecidedWorkload } from '../../core/rollouts/health-gate.ts'
import type { Rollout } from '../../core/rollouts/rollout.ts'
import { SUSPECT_WITHIN_MS } from '../../core/rollouts/silence.ts'
import { SETTLING_MS } from '../../core/run/absence.ts'
import {
  type AppliedChange,
  findHeldSettings,
  type HeldSetting,
  heldSettingsFor,
  withAccepted,
  withChange,
  type Witness,
} from '../../core/templates/applied-changes.ts'
import { type ClusterTarget, findRevision, type TargetOfCluster } from '../../core/templates/target.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import { connectedSinceOf, silentSinceOf } from '../../fleet/state/absences.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { type ClusterHealth, currentHealth } from '../../health/cluster-health.ts'
import { settledHealthOf } from '../../health/conditions/condition-memory.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { conditionFaultsOf, unwatchedBaselineOf } from '../rollouts/observe-health.ts'
import { silenceOf } from '../rollouts/observe-silences.ts'
import { targetFailuresOf } from '../rollouts/specs/target-failures.ts'
import { settingsOf } from './revision-settings.ts'

type TargetUpdate = { readonly cluster: string; readonly target: ClusterTarget }

/** A box that has no record yet has the settings of its revision, if the template still keeps that. */
const changesOf = (state: FleetState, cluster: string): readonly AppliedChange[] | null => {
  const row = state.clusters.get(cluster)
  if (row === undefined) return null
  const { name = '', revision = 0 } = row.resolved.template ?? {}
  const kept = findRevision(state.templates.get(name), revision)
  return (
    state.targets.get(cluster)?.changes ??
    (kept ? [{ revision, settings: settingsOf(kept), baseline: null }] : [])
  )
}

const silenceAfterChangeOf = (context: Context, row: ClusterRow): Witness['silence'] => {
  const since = silentSinceOf(context.state, row)
  const run = context.state.specRuns.get(row.name)
  if (since === null || run === undefined || since - (run.endedAt ?? since) >= SUSPECT_WITHIN_MS) return null
  return silenceOf(context, row) === null ? 'brief' : 'lasting'
}

/** A box that is off or still booting is judged by its health from when it had last settled. */
const witnessOf = (context: Context, current: ClusterHealth): Witness => {
  const { state, now } = context
  const { row } = current
  const present = conditionFaultsOf(context, current)
  const broken = present.filter(isFalse)
  const hasSettled = now() - (connectedSinceOf(state, row) ?? Infinity) >= SETTLING_MS
  return {
    cluster: row.name,
    changes: changesOf(state, row.name) ?? [],
    faults: [
      ...baselineOf(broken.filter(isApplicationFault)),
      ...(hasSettled ? baselineOf(broken) : (settledHealthOf(state).get(row.uid) ?? [])),
    ],
    undecided: baselineOf(present.filter(isUndecidedWorkload)),
    silence: silenceAfterChangeOf(context, row),
  }
}

export const readHeldSettings = async (context: Context, name: string): Promise<readonly HeldSetting[]> => {
  const boxes = [...context.state.clusters.values()]
    .filter(({ resolved: { template } }) => template?.name === name && template.isEdited !== true)
    .map((row) => row.name)
  const witnesses = (await currentHealth(context, boxes)).map((current) => witnessOf(context, current))
  const proven = context.state.templates.get(name)?.proven
  return findHeldSettings(witnesses, proven ? settingsOf(proven) : {})
}

/** `why` is null while it is too early to tell. */
type Hold = { readonly why: string | null }

/** Returns why a box mustn't get its target's revision now, or null. */
export const findHold = (
  state: FleetState,
  held: readonly HeldSetting[],
  { cluster, target: { template, revision } }: TargetOfCluster,
): Hold | null => {
  const next = findRevision(state.templates.get(template), revision)
  const own = next === undefined ? [] : heldSettingsFor(held, changesOf(state, cluster), settingsOf(next))
  const proven = own.filter(({ broken }) => broken.length > 0)
  const [first] = proven.flatMap(({ broken }) => broken)
  if (first === undefined) return own.length === 0 ? null : { why: null }
  const clusters = new Set(proven.flatMap(({ broken }) => broken.map((one) => one.cluster)))
  const args = {
    template,
    revision,
    settings: formatNameList(proven.map(({ path }) => path)),
    clusters: formatNameList([...clusters]),
    cluster: first.cluster,
    part: first.part,
  }
  return { why: formatMessage(createMessage('template.box.held', args)) }
}

/** Returns the faults that a box has before a change. Null for a new box. */
export const readBaseline = async (
  context: Context,
  subject: TargetOfCluster,
): Promise<AppliedChange['baseline']> => {
  const rollout = context.state.rollouts.get(subject.target.rollout ?? '')
  const [current] = await currentHealth(context, [subject.cluster])
  if (current === undefined) return null
  const { faults, undecided } = witnessOf(context, current)
  return (
    (rollout && findClusterItem(rollout, subject.cluster)?.baseline) ?? [
      ...faults,
      ...undecided,
      ...unwatchedBaselineOf(context, current),
    ]
  )
}

/** Returns a box's record once it has its target's revision. */
export const changesAfter = (
  state: FleetState,
  { cluster, target: { template, revision } }: TargetOfCluster,
  baseline: AppliedChange['baseline'],
): readonly AppliedChange[] => {
  const next = findRevision(state.templates.get(template), revision)
  const changes = changesOf(state, cluster) ?? []
  return next === undefined
    ? changes
    : withChange(changes, { revision, settings: settingsOf(next), baseline })
}

const accepted = (
  state: FleetState,
  cluster: string,
  revisions: readonly number[],
): readonly TargetUpdate[] => {
  const target = state.targets.get(cluster)
  return target?.changes === undefined
    ? []
    : [{ cluster, target: { ...target, changes: withAccepted(target.changes, revisions) } }]
}

/** Whoever goes on without a box that a revision has failed on has accepted that failure. */
export const acceptSkippedBoxes = (
  state: FleetState,
  before: Rollout,
  after: Rollout,
): readonly TargetUpdate[] => {
  const revision = templateDraftOf(after)?.revision.revision
  if (revision === undefined || after.state === 'cancelled') return []
  return after.items
    .filter((item, at) => item.state === 'skipped' && before.items[at]?.state !== 'skipped')
    .flatMap(({ name }) => accepted(state, name, [revision]))
}

/** Releases a template's held settings. Returns the broken boxes, which hold them no longer. */
export const releaseHeldSettings = async (context: Context, name: string, who: string): Promise<string[]> => {
  const { state } = context
  const broken = (await readHeldSettings(context, name)).flatMap((held) => held.broken)
  const byCluster = Map.groupBy(broken, ({ cluster }) => cluster)
  const clusters = [...byCluster.keys()]
  if (clusters.length === 0) return clusters
  const said = createMessage('template.released', { name, who, clusters: formatNameList(clusters) })
  await context.withLock(() => {
    const targets = [...byCluster].flatMap(([cluster, own]) =>
      accepted(
        state,
        cluster,
        own.map(({ revision }) => revision),
      ),
    )
    return commit(context, { targets, events: [{ at: context.now(), said }] })
  })
  for (const [cluster, failure] of targetFailuresOf(state))
    targetFailuresOf(state).set(cluster, { ...failure, retryAt: 0 })
  return clusters
}
