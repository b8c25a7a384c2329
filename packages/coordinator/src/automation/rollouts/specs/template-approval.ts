// What differs when the specs of a rollout are rendered from a template.
import { createMessage, DroverError, type Json } from '@drover/protocol'
import type { RolloutPlan } from '@drover/protocol/rollouts'
import type { RolloutEvent } from '../../../core/rollouts/events.ts'
import type { Rollout } from '../../../core/rollouts/rollout.ts'
import { revisionsKeptFor, trustedRevisionOf } from '../../../core/templates/template.ts'
import type { Context } from '../../../fleet/context.ts'
import { RECORD_NAMES } from '../../../fleet/revocations.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import { type TemplateDraft, templateDraftOf } from '../../../clusters/templates.ts'
import type { Changes } from '../../../store/changes.ts'
import { readClusterSecrets, sharedSecretOwner } from '../../../store/cluster-secrets.ts'
import type { TargetChange, TemplateChange } from '../../../store/templates.ts'
import { specParamsOf } from './params.ts'
import { checkTemplateHandOvers, handOverChangesOf } from './pending-hand-overs.ts'
import { formatWithNextStep } from './plan-specs.ts'
import { findClusterItem } from '../../../clusters/auto-patch/release-rollouts.ts'
import { followingRevision, NO_TARGET, withdrawn } from '../../../core/templates/target.ts'

/**
 * Returns errors only if every cluster's spec has some, because the template is then probably at fault.
 * Otherwise an error affects only its own cluster.
 */
const commonErrorsOf = (rollout: Rollout): RolloutPlan['errors'] => {
  const all = rollout.items.map(specParamsOf)
  if (all.some(({ errors }) => errors.length === 0)) return []
  return all.slice(0, 1).flatMap(({ file, errors }) => errors.map(({ text }) => ({ file, line: null, text })))
}

/** Returns the errors that block the approval of the template itself. */
export const templateErrorsOf = (
  state: FleetState,
  rollout: Rollout,
  draft: TemplateDraft,
): RolloutPlan['errors'] => {
  // Boxes that already have the firewall need no test.
  if (draft.firewallError !== null && rollout.items.every(({ state: itemState }) => itemState === 'skipped'))
    return [{ file: draft.file, line: null, text: draft.firewallError }]
  const refusals = checkTemplateHandOvers(state, draft.revision)
  if (refusals.length === 0) return commonErrorsOf(rollout)
  return refusals.map((refusal) => ({ file: draft.file, line: null, text: formatWithNextStep(refusal) }))
}

export const templatePlanOf = ({ state }: Context, rollout: Rollout): Pick<RolloutPlan, 'template'> => {
  const draft = templateDraftOf(rollout)
  if (draft === null) return {}
  const hosts = new Map(draft.boxes.map(({ cluster, host }) => [cluster, host]))
  const failed = rollout.items.flatMap((item) => {
    const [error] = specParamsOf(item).errors
    const host = hosts.get(item.name)
    return error === undefined || host === undefined
      ? []
      : { host: hostNameOf(state, host), text: error.text }
  })
  const { name, revision, select } = draft.revision
  return { template: { name, revision, select, isNew: draft.isNew, leftOut: [...draft.leftOut, ...failed] } }
}

const assertCurrent = async (
  { db, state, removals }: Context,
  { revision, after }: TemplateDraft,
): Promise<void> => {
  const { name } = revision
  const wasDeleted = revision.revision <= removals.removedUpTo(RECORD_NAMES.template(name))
  if (wasDeleted || (state.templates.get(name)?.rollout ?? null) !== after)
    throw new DroverError('forecast.stale', `template ${name} has changed since this rollout was planned`)
  const stored = await readClusterSecrets(db, sharedSecretOwner(name))
  const [lost] =
    Object.entries(revision.secrets).find(
      ([secret, wanted]) => !stored.some((one) => one.name === secret && one.revision === wanted),
    ) ?? []
  if (lost !== undefined)
    throw new DroverError('forecast.stale', `the secret ${lost} has changed since this rollout was planned`)
}

/** Returns what approving a rollout does to targets: it records hand-overs, and includes the newest boxes. */
export const targetChangesOf = (state: FleetState, rollout: Rollout): readonly TargetChange[] => {
  const revision = templateDraftOf(rollout)?.revision
  const changes = handOverChangesOf(state, rollout.items, revision === undefined ? [] : [revision])
  if (revision === undefined) return changes
  const late = [...state.clusters.values()]
    .filter(
      ({ createdAt, resolved }) =>
        createdAt >= rollout.createdAt && resolved.template?.name === revision.name,
    )
    .filter(({ name }) => findClusterItem(rollout, name) === undefined)
    .map(({ name: cluster }) => {
      const before = changes.find((one) => one.cluster === cluster)?.target ?? state.targets.get(cluster)
      return { cluster, target: followingRevision(before ?? NO_TARGET, revision.revision) }
    })
  return [...changes, ...late]
}

type TemplateApproval = {
  readonly rollout: Rollout
  readonly changes: readonly TemplateChange[]
  readonly events: readonly RolloutEvent[]
}

/** Returns what approving a rollout does to its template, if it has one. Throws if the draft is out of date. */
export const templateApprovalOf = async (
  context: Context,
  rollout: Rollout,
  by: string,
): Promise<TemplateApproval> => {
  const draft = templateDraftOf(rollout)
  if (draft === null) return { rollout, changes: [], events: [] }
  await assertCurrent(context, draft)
  const current = draft.revision
  const { name, revision } = current
  const before = context.state.templates.get(name)
  const kept = revisionsKeptFor(current, before, context.state.rollouts.get(before?.rollout ?? ''))
  const record = { current, ...kept, rollout: rollout.id, approvedBy: by, approvedAt: context.now() }
  // A running rollout is stored again with each change, so it must be small.
  const template = { ...draft, revision: { ...current, text: '', files: {} }, boxes: [], leftOut: [] }
  return {
    rollout: { ...rollout, params: { ...(rollout.params as object), template } as Json },
    changes: [{ name, record }],
    events: [{ cluster: null, said: createMessage('template.approved', { name, revision, who: by }) }],
  }
}

/**
 * Cancelling a rollout withdraws its revision at once, also from the boxes that were admitted too late for
 * it, and from future ones.
 */
export const withdrawalsOf = (
  state: FleetState,
  rollout: Rollout,
): Pick<Changes, 'targets' | 'templates'> => {
  const { name = '', revision } = templateDraftOf(rollout)?.revision ?? {}
  const targets = [...state.targets]
    .filter(
      ([, { current }]) =>
        current?.isApplied === false && current.template === name && current.revision === revision,
    )
    .map(([cluster, target]) => ({ cluster, target: withdrawn(target) }))
  const record = state.templates.get(name)
  if (record?.rollout !== rollout.id) return { targets }
  return { targets, templates: [{ name, record: { ...record, proven: trustedRevisionOf(record, rollout) } }] }
}
