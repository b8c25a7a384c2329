// A plan's effects are the differences between the observed cluster and the one that its steps would leave.
// They come from the steps, and not from what the user asked for, so they include whatever an earlier run has
// left unfinished. See docs/adr/0026-effects.md.
import {
  type Action,
  type ClusterSpec,
  type Effect,
  type EffectKind,
  EFFECT_HARMS,
  isSameJson,
  type Plan,
  type PlannerInput,
  type Request,
  type RequestParams,
  type RotatableCredential,
  type Time,
} from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { hostNameOf } from '../planner/cluster-state/names.ts'
import type { ApprovedConfig } from '../planner/desired-state/addon-file.ts'
import { appliesSpec, runKindOf } from '../run/purpose.ts'
import { effectKeyOf } from './compare-effects.ts'
import { effectsOfSteps } from './step-effects.ts'
import { isVolumeDelivered } from './observe-effects.ts'
import { membersOf } from '../planner/cluster-state/members.ts'

/** What the coordinator knows beyond the planner's input. */
export type Surroundings = {
  /**
   * The configs that hosts may still have: the stored one, and those before it back to the last that was
   * fully applied. Empty for a new cluster.
   */
  readonly earlier: readonly ApprovedConfig[]
  /** Returns when a snapshot was taken, and where it has backups. */
  readonly findSnapshot?: (name: string) => {
    readonly at: Time | undefined
    readonly places: readonly string[]
  }
  /** Whether a claim exists, or may exist. Otherwise its restore replaces nothing. */
  readonly hasClaim?: (name: string) => boolean
  /** Returns when a claim's backup with this ID was made. */
  readonly findBackupTime?: (claim: string, id: string) => Time | undefined
  /** The kinds of existing backups that the plan's retention no longer keeps. */
  readonly expiring?: readonly string[]
  readonly recovery?: Plan['recovery']
}

/** Returns what an approval allows. A plan from before 0.42.0 has only its steps, which then decide. */
export const approvedEffectsOf = (plan: Plan, input: PlannerInput): readonly Effect[] =>
  plan.effects ?? deriveEffects(plan, input)

/** Returns everything that a plan changes or loses, the worst first. */
export const deriveEffects = (
  plan: Plan,
  input: PlannerInput,
  surroundings: Surroundings = { earlier: [] },
): readonly Effect[] => {
  const actions = plan.phases.flatMap(({ lines }) => lines.map(({ action }) => action))
  const requests = input.requests.filter(({ id }) => plan.requests.includes(id))
  const servesSpec = appliesSpec(runKindOf(plan, requests))
  const { earlier, expiring = [], recovery = plan.recovery } = surroundings
  const ofSteps = effectsOfSteps(actions, input, earlier)
  const hasRun = membersOf(input).some(({ own }) => own.k3s?.wasActive === true)
  const isNew = earlier.length === 0 && !hasRun && ofSteps.every(({ kind }) => kind !== 'adopt')
  const effects: readonly Effect[] = [
    ...(isNew ? [{ kind: 'create-cluster' } as const] : []),
    ...ofSteps,
    ...requests.flatMap((request) => effectsOfRequest(request, input, surroundings)),
    ...effectsOfEvacuation(actions, input),
    ...effectsOfRecovery(recovery),
    ...(servesSpec ? (plan.resolved.discardedClaims ?? []) : []).map((name): Effect => ({
      kind: 'delete-volume',
      name,
    })),
    ...expiring.map((name): Effect => ({ kind: 'expire-backups', name })),
    // Other runs leave the unfinished part of the spec alone.
    ...earlier
      .slice(0, servesSpec ? undefined : 1)
      .flatMap((before) => effectsOfConfig(before, plan, ofSteps)),
  ]
  const order = Object.keys(EFFECT_HARMS)
  return [...new Map(effects.map((effect) => [effectKeyOf(effect), effect])).values()].toSorted(
    (a, b) => order.indexOf(a.kind) - order.indexOf(b.kind),
  )
}

/**
 * Returns the effects that no host's facts show. They stay even if the host for their steps has left, so that
 * the run can't end as done without them.
 */
const effectsOfRequest = (
  { kind, params }: Request,
  input: PlannerInput,
  surroundings: Surroundings,
): readonly Effect[] => {
  const { findSnapshot } = surroundings
  if (kind === 'delete-cluster') {
    if (params.release === true) return [{ kind: 'release-cluster' }]
    const spared = params.without.map((id) => hostNameOf(input, id))
    return [
      { kind: 'delete-cluster', ...(spared.length > 0 && { name: spared.join(', ') }) },
      ...(input.claimsAtRisk?.isComplete === false
        ? [{ kind: 'unknown-loss', name: "the cluster's volumes" } as const]
        : []),
      ...(input.claimsAtRisk?.names ?? []).map((name): Effect => ({ kind: 'delete-volume', name })),
    ]
  }
  if (kind === 'restore' || kind === 'delete-snapshot') {
    const name = params.snapshot
    const { at, places = [] } = findSnapshot?.(name) ?? {}
    const snapshot = { name, ...dated(at) }
    if (kind === 'restore') return [{ kind: 'restore-snapshot', ...snapshot }]
    return [
      { kind: 'delete-snapshot', ...snapshot },
      ...places.map((from): Effect => ({ kind: 'delete-backup', name, from })),
    ]
  }
  if (kind !== 'restore-volumes') return []
  const { objects, volumes } = params
  return [
    ...(objects === undefined ? [] : effectsOfNamespace(objects, surroundings)),
    ...volumes
      .filter((item) => !isVolumeDelivered(item, input))
      .flatMap((item) => effectsOfVolume(item, input, surroundings)),
  ]
}

const effectsOfNamespace = (
  objects: NonNullable<RequestParams<'restore-volumes'>['objects']>,
  { findSnapshot }: Surroundings,
): readonly Effect[] => {
  const { namespace, snapshot, outside = [], start = [], retained = [] } = objects
  return [
    { kind: 'restore-namespace', name: namespace, from: snapshot, ...dated(findSnapshot?.(snapshot).at) },
    ...outside.map((name): Effect => ({ kind: 'restore-outside', name })),
    ...start.map((name): Effect => ({ kind: 'repeat-task', name })),
    ...retained.map(({ claim, volume }): Effect => ({ kind: 'reuse-volume', name: claim, to: volume })),
  ]
}

const effectsOfVolume = (
  { claim, from, host, snapshot, replaces, isLost }: RequestParams<'restore-volumes'>['volumes'][number],
  input: PlannerInput,
  { hasClaim = () => true, findBackupTime }: Partial<Surroundings> = {},
): readonly Effect[] => {
  const name = claimNameOf(claim)
  const to = hostNameOf(input, host)
  const stop: Effect = { kind: 'stop-application', name }
  if (from !== undefined) return [{ kind: 'move-volume', name, from: hostNameOf(input, from.host), to }, stop]
  const at = snapshot === undefined ? undefined : findBackupTime?.(name, snapshot)
  const hasData = replaces && isLost !== true && hasClaim(name)
  return hasData
    ? [{ kind: 'replace-volume', name, to, ...dated(at) }, stop]
    : [{ kind: 'restore-volume', name, to, ...dated(at) }]
}

const dated = (at: Time | undefined): Pick<Effect, 'at'> => (at === undefined ? {} : { at })

/** The resolved config also has the moves of a removal that this plan leaves to another run. */
const effectsOfEvacuation = (actions: readonly Action[], input: PlannerInput): readonly Effect[] => {
  const bound = new Set(
    actions.flatMap(({ kind, params }) => (kind === 'volume.bind' ? [params.volume] : [])),
  )
  return (input.resolved.evacuation?.moves.volumes ?? [])
    .filter(({ volume }) => bound.has(volume))
    .flatMap((item) => effectsOfVolume(item, input))
}

const effectsOfRecovery = (recovery: Plan['recovery']): readonly Effect[] =>
  (recovery?.claims ?? []).flatMap(({ claim: name, outcome, host, backup }): readonly Effect[] => {
    if (outcome === 'kept') return []
    if (outcome === 'unknown') return [{ kind: 'unknown-loss', name }]
    if (outcome === 'empty') return [{ kind: 'lose-volume', name }]
    return [{ kind: 'restore-volume', name, ...(host && { to: host }), ...dated(backup?.at) }]
  })

/** A change of these fields of the spec goes without saying if the steps have one of these effects. */
const SHOWN_BY: Readonly<Record<string, readonly EffectKind[]>> = {
  servers: ['join', 'leave', 'role'],
  agents: ['join', 'leave', 'role'],
  datastore: ['to-etcd'],
  k3s: ['k3s-version'],
}

/** Returns what takes effect in the coordinator, or on several hosts at once. */
const effectsOfConfig = (
  before: ApprovedConfig,
  after: ApprovedConfig,
  ofSteps: readonly Effect[],
): readonly Effect[] => {
  const fields = (Object.keys({ ...before.spec, ...after.spec }) as (keyof ClusterSpec)[])
    .filter((field) => !isSameJson(before.spec[field], after.spec[field]))
    .filter((field) => !ofSteps.some(({ kind }) => SHOWN_BY[field]?.includes(kind)))
    .toSorted()
  const { template, rotated = {}, secrets = {} } = after.resolved
  const hadSecrets = before.resolved.secrets ?? {}
  return [
    ...(template === undefined || template.revision === before.resolved.template?.revision
      ? []
      : [{ kind: 'revision', name: template.name, to: String(template.revision) } as const]),
    ...(Object.keys(rotated) as RotatableCredential[])
      .filter((name) => (rotated[name] ?? 0) > (before.resolved.rotated?.[name] ?? 0))
      .map((name): Effect => ({ kind: 'rotate', name })),
    ...Object.keys(secrets)
      .filter((name) => Object.hasOwn(hadSecrets, name) && hadSecrets[name] !== secrets[name])
      .map((name): Effect => ({ kind: 'secret', name })),
    ...fields.map((name): Effect => ({ kind: 'spec', name })),
  ]
}
