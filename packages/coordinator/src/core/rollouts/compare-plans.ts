import {
  type Action,
  createMessage,
  formatMessage,
  type HostId,
  type Plan,
  type RotatableCredential,
} from '@drover/protocol'
import { haveSameRevisions } from '@drover/protocol/secrets'
import { targetRolesOf } from '../planner/cluster-state/role-changes.ts'
import { ROTATION_KINDS } from '../planner/rotation/index.ts'
import { describeStep } from '../planner/step-of.ts'
import { isUncheckedUpgrade } from '../planner/upgrade/check-traefik-values.ts'
import { approvalKeyOf } from '../reconciler/check-approval.ts'
import { findUnapprovedEffects } from '../effects/compare-effects.ts'
import { formatEffects } from '../effects/describe-effects.ts'

const REMOVING_STEPS: ReadonlySet<Action['kind']> = new Set([
  'etcd.leave',
  'etcd.stop',
  'etcd.remove',
  'etcd.discard',
  'node.delete',
])

export const actionsOf = ({ phases }: Plan): readonly Action[] =>
  phases.flatMap(({ lines }) => lines.map(({ action }) => action))

export const isDestructive = (action: Action): boolean =>
  action.class === 'destroy' || REMOVING_STEPS.has(action.kind)

export const describeAction = ({ kind, params }: Action, host: string): string =>
  `${formatMessage(describeStep(kind, params))} (on ${host})`

export type PlanComparison = {
  /** The plan that the user saw. */
  readonly approved: Plan
  /** The plan for the same spec, made when the cluster's turn has come. */
  readonly fresh: Plan
  /** The hosts whose steps in `approved` could only be estimated, because hosts were offline. */
  readonly estimated: readonly HostId[]
  readonly nameOf: (id: HostId) => string
}

type PlanPair = Pick<PlanComparison, 'approved' | 'fresh'>

/** Each plan gives a moved volume another name. Its warnings name the claims, and are compared instead. */
const isPartOfMove = ({ kind }: Action): boolean => /^(?:volume|workload)\./.test(kind)

/** Returns the steps of the fresh plan that the approved one doesn't have, or has less often. */
export const addedActionsOf = ({ approved, fresh }: PlanPair): readonly Action[] => {
  const left = Map.groupBy(actionsOf(approved), approvalKeyOf)
  return actionsOf(fresh).filter(
    (action) => !isPartOfMove(action) && left.get(approvalKeyOf(action))?.pop() === undefined,
  )
}

const findChangedHost = ({ approved, fresh, nameOf }: PlanComparison): string | null => {
  const before = targetRolesOf(approved.resolved)
  const after = targetRolesOf(fresh.resolved)
  const id = (Object.keys({ ...before, ...after }) as HostId[]).find((one) => before[one] !== after[one])
  if (id === undefined) return null
  return after[id] === undefined
    ? `${nameOf(id)} would be left out`
    : `${nameOf(id)} would be a k3s ${after[id]}`
}

/**
 * Describes what the fresh plan does beyond the approved plan, or returns null. A host in `estimated` may get
 * steps with different details, if the approved plan showed those kinds of step and they aren't destructive.
 */
export const findUnapprovedChange = (comparison: PlanComparison): string | null => {
  const { approved, fresh, estimated, nameOf } = comparison
  if (!haveSameRevisions(approved.resolved.secrets, fresh.resolved.secrets)) return 'a secret has a new value'
  if (fresh.adminOnly !== undefined && fresh.adminOnly !== approved.adminOnly)
    return `a change of ${fresh.adminOnly}`
  const shownKinds = new Set(actionsOf(approved).map(({ kind }) => kind))
  const added = addedActionsOf(comparison).find(
    (action) =>
      !estimated.includes(action.change ?? action.host) ||
      !shownKinds.has(action.kind) ||
      isDestructive(action),
  )
  const changed = findChangedHost(comparison) ?? (added && describeAction(added, nameOf(added.host)))
  if (changed !== undefined) return changed
  // The same steps may do more harm by now. A rollout from before 0.42.0 has only steps to compare.
  const { effects = [] } = fresh
  const harms = findUnapprovedEffects(effects, approved.effects ?? effects, new Set(estimated))
  return harms.length === 0 ? null : `it also ${formatEffects(harms, { cluster: fresh.cluster, nameOf })}`
}

/** Names what has happened to the cluster between the two plans, so that the approved one is out of date. */
export const changesSinceApproval = ({ approved, fresh, nameOf }: PlanComparison): readonly string[] => {
  const before = approved.resolved
  const after = fresh.resolved
  const rotated = (Object.keys(ROTATION_KINDS) as RotatableCredential[])
    .filter((kind) => before.rotated?.[kind] !== after.rotated?.[kind])
    .map((kind) => `a rotation of ${formatMessage(createMessage(ROTATION_KINDS[kind].name))}`)
  const secrets = Object.entries(after.secrets ?? {})
    .filter(([name, revision]) => before.secrets?.[name] !== revision)
    .map(([name]) => `a new value of the secret ${name}`)
  const moved = (Object.keys(before.node) as HostId[])
    .filter((id) => id in after.node && before.node[id]?.ip !== after.node[id]?.ip)
    .map((id) => `a new address of ${nameOf(id)}`)
  const restored = before.incarnation === after.incarnation ? [] : ['a restore of a snapshot']
  return [...rotated, ...secrets, ...moved, ...restored]
}

/**
 * Returns a warning of possible harm that the approved plan didn't show, or null. In a destructive plan that
 * is any warning, such as one about a new volume.
 */
export const findUnseenWarning = ({ approved, fresh }: PlanPair): string | null => {
  const destroys = actionsOf(fresh).some(isDestructive)
  const warningsOf = ({ findings }: Plan): readonly string[] =>
    findings
      .filter((one) => (destroys ? one.level === 'asks' : isUncheckedUpgrade(one)))
      .map(({ said }) => formatMessage(said))
  const seen = warningsOf(approved)
  return warningsOf(fresh).find((text) => !seen.includes(text)) ?? null
}
