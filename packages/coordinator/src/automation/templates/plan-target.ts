import { formatMessage, type Plan } from '@drover/protocol'
import type { StoredPlan } from '../../clusters/plans/create-plan.ts'
import { boxesOf } from '../../clusters/templates.ts'
import { addedActionsOf } from '../../core/rollouts/compare-plans.ts'
import { findUnreviewedChange, type PlanReview } from '../../core/templates/review-plan.ts'
import { findRevision, type TargetOfCluster } from '../../core/templates/target.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { findUnlistedBinaries, hasUnapprovedBinary } from '../../hosts/releases/find-artifacts.ts'
import type { HostRow } from '../../store/hosts.ts'
import { findUndoneManualChange } from '../policies/auto-approve.ts'
import { checkDeletions, readUnfinishedPlans } from '../policies/review-deletions.ts'
import { readApprovedPlan } from '../rollouts/kinds/apply.ts'
import { planErrorsOf, planSpecText, type SpecToPlan } from '../rollouts/specs/plan-specs.ts'
import { renderBox } from './render-box.ts'
import {
  findMistypedLabel,
  missingLabelsOf,
  type Template,
  type TemplateHost,
} from '@drover/protocol/templates'
import { wantsAutoPatch } from '../../../../protocol/src/resources/auto-patch.ts'
import { readOperatorInputs } from '../../store/operator-inputs.ts'
import { findAdminOnlyInputs } from '../../core/templates/inputs.ts'
import { formatList } from '@drover/protocol/summary'

export const hostOfTarget = (
  { clusters, hosts }: FleetState,
  { cluster, target }: TargetOfCluster,
): HostRow | undefined => hosts.get(clusters.get(cluster)?.resolved.seed ?? target.host)

/** Renders the revision for the cluster's present host, with the approved labels. */
const renderTarget = (state: FleetState, subject: TargetOfCluster): SpecToPlan | string => {
  const { cluster, target } = subject
  const revision = findRevision(state.templates.get(target.template), target.revision)
  const host = hostOfTarget(state, subject)
  if (revision === undefined || host === undefined) return 'its template or its host was removed'
  const [box] = boxesOf(state, revision, [{ ...host, labels: { ...target.labels, ...host.labels } }])
  if (box?.obstacle) return formatMessage(box.obstacle)
  if (box?.cluster !== cluster || !hasLabelsFor(revision, target.labels))
    return 'its labels have changed: apply the template again'
  return renderBox(revision, {
    host: { ...host, labels: target.labels },
    cluster,
    file: `template ${target.template}`,
  })
}

const hasLabelsFor = ({ placeholders }: Template, labels: TemplateHost['labels']): boolean =>
  missingLabelsOf(placeholders, { name: '', labels }).length === 0 &&
  findMistypedLabel(placeholders, { name: '', labels }) === undefined

const findNeedForReview = async (context: Context, review: PlanReview): Promise<string | null> => {
  const { fresh, approved } = review
  const hasNewSteps = approved === null || addedActionsOf({ approved, fresh }).length > 0
  if (hasNewSteps && findUndoneManualChange(context.state, fresh) !== null)
    return 'that would undo a change made by hand to its host'
  const reviewed = Object.values(approved?.resolved.artifacts ?? {}).map(({ binary }) => binary)
  const unlisted = (await findUnlistedBinaries(context, fresh)).filter(
    ({ sha256 }) => !reviewed.includes(sha256),
  )
  if (await hasUnapprovedBinary(context, unlisted)) return 'no admin has approved its imported k3s binary'
  return findUnreviewedChange(review)
}

const findOperatorInput = async (
  { db, state }: Context,
  { cluster, target }: TargetOfCluster,
  plan: Plan,
): Promise<string | null> => {
  const revision = findRevision(state.templates.get(target.template), target.revision)
  if (target.plan !== null || revision === undefined) return null
  const inputs = findAdminOnlyInputs(revision, plan, {
    labels: await readOperatorInputs(db, `labels/${target.host}`),
    secrets: await readOperatorInputs(db, `secrets/${cluster}`),
  })
  return inputs.length === 0
    ? null
    : `an operator has set ${formatList(inputs)}, for settings that only an admin may change`
}

/** The reviewed k3s files stay, unless the box was replaced, or `upgrade.autoPatch` may have moved on. */
const reviewedArtifactsOf = (
  approved: Plan | null,
  { rendered }: SpecToPlan,
): Partial<Pick<Plan['resolved'], 'artifacts'>> =>
  approved === null || approved.resolved.seed !== rendered?.host || wantsAutoPatch(approved.spec)
    ? {}
    : { artifacts: approved.resolved.artifacts }

/** Plans from the cluster's present state to its target. Returns the reason if that needs a person. */
export const planTarget = async (
  context: Context,
  subject: TargetOfCluster,
): Promise<StoredPlan | string> => {
  const { state } = context
  const { cluster, target } = subject
  const spec = renderTarget(state, subject)
  if (typeof spec === 'string') return spec
  const approved = target.plan === null ? null : (await readApprovedPlan(context, target)).plan
  const options = { by: spec.file, upgrade: false, isDryRun: true, ...reviewedArtifactsOf(approved, spec) }
  const planned = await planSpecText(context, spec, options)
  if (Array.isArray(planned)) return planned.map(({ text }) => text).join('; ')
  const [error] = planErrorsOf(planned.plan)
  if (error !== undefined) return error.text
  const continued = [
    ...(await readUnfinishedPlans(context, cluster)),
    ...(approved === null ? [] : [approved]),
  ]
  const present = state.clusters.get(cluster)?.resolved
  const reason =
    (await findNeedForReview(context, { fresh: planned.plan, approved, present })) ??
    (await findOperatorInput(context, subject, planned.plan))
  if (reason !== null) return `${reason}: to review that, apply the template again`
  return checkDeletions(state, planned.plan, continued) ?? planned
}
