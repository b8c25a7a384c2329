// No automatic run deletes anything that no approval has named. Its plan covers the whole stored spec, which
// may be older than what the hosts have.
import type { Action, HostId, Plan } from '@drover/protocol'
import { type OwnFactsLookup, unrecordedManifestsOf } from './planner/addons/unrecorded-manifests.ts'
import type { ApprovedConfig } from './planner/desired-state/addon-file.ts'
import { approvalKeyOf } from './reconciler/check-approval.ts'
import { actionsOf, describeAction } from './rollouts/compare-plans.ts'

export type DeletionReview = {
  readonly plan: Plan
  /** The cluster as it is stored before the plan. */
  readonly stored: ApprovedConfig
  /** The approved plans whose work this plan continues. */
  readonly approved: readonly Plan[]
  readonly factsOf: OwnFactsLookup
  readonly nameOf: (id: HostId) => string
}

const filesWrittenBy = (plan: Plan): readonly string[] =>
  actionsOf(plan).flatMap(({ kind, params }) =>
    kind === 'manifests.set' ? params.files.flatMap(({ name, sha256 }) => (sha256 === null ? [] : name)) : [],
  )

/** Returns the manifest files whose objects the plan may delete without an approval. */
export const unapprovedManifestsOf = ({
  plan,
  stored,
  approved,
  factsOf,
}: DeletionReview): readonly string[] => {
  const named = new Set(approved.flatMap(filesWrittenBy))
  const written = new Set(filesWrittenBy(plan))
  return unrecordedManifestsOf(stored, factsOf)
    .map(({ name }) => name)
    .filter((name) => written.has(name) && !named.has(name))
}

/** A host's removal was approved with the spec that it left, or when it was declared lost. */
const deletesData = ({ stored: { resolved } }: DeletionReview, { kind, host, params }: Action): boolean =>
  kind === 'k3s.uninstall'
    ? params.rejoins !== true &&
      resolved.leaving?.includes(host) !== true &&
      resolved.lost?.[host] === undefined
    : kind === 'k3s.restore' || kind === 'snapshot.delete'

/** Returns why a plan needs a person if it deletes something that no approval has named, and otherwise null. */
export const findUnapprovedDeletion = (review: DeletionReview): string | null => {
  const [name] = unapprovedManifestsOf(review)
  if (name !== undefined)
    return `that could delete objects of add-on ${name}, because the servers have a version that the stored spec lacks: apply your newest spec file or template again`
  const { plan, approved, nameOf } = review
  const named = new Set(approved.flatMap(actionsOf).map(approvalKeyOf))
  const step = actionsOf(plan).find((one) => deletesData(review, one) && !named.has(approvalKeyOf(one)))
  return step === undefined
    ? null
    : `that would ${describeAction(step, nameOf(step.host))}: review it with drover apply ${plan.cluster}`
}
