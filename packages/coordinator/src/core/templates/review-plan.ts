// An admin approves a revision, and a box reaches it from whichever spec and host it has by then. The steps may
// therefore differ from the reviewed plan. These differences need a person all the same.
import { formatMessage, type Plan, type ResolvedConfig } from '@drover/protocol'
import { actionsOf, describeAction, findUnseenWarning, isDestructive } from '../rollouts/compare-plans.ts'

export type PlanReview = {
  readonly fresh: Plan
  /** Null if the box was admitted after the revision was planned. */
  readonly approved: Plan | null
  /** Undefined for a new cluster. */
  readonly present: ResolvedConfig | undefined
}

const findUnapprovedSecret = ({ fresh, approved, present }: PlanReview): string | null => {
  if (approved === null && present === undefined) return null
  const allowed = [approved?.resolved, present, fresh.resolved.template].map((one) => one?.secrets ?? {})
  const found = Object.entries(fresh.resolved.secrets ?? {}).find(
    ([name, revision]) => !allowed.some((secrets) => secrets[name] === revision),
  )
  return found === undefined ? null : `its own secret ${found[0]} has a new value`
}

const destructiveStepsOf = (plan: Plan): readonly string[] =>
  actionsOf(plan)
    .filter(isDestructive)
    .map((action) => describeAction(action, 'its host'))

const findUnapprovedLoss = ({ fresh, approved }: PlanReview): string | null => {
  const shown = approved === null ? [] : destructiveStepsOf(approved)
  const step = destructiveStepsOf(fresh).find((text) => !shown.includes(text))
  if (step !== undefined) return `it would have to ${step}`
  return approved && findUnseenWarning({ approved, fresh })
}

const NETWORK_RISKS: readonly string[] = ['finding.renumbered.review', 'finding.admins-elsewhere']

/** A box that returns in another network could lock its admins out. */
const findNetworkGuess = ({ fresh, approved }: PlanReview): string | null => {
  const risksOf = (plan: Plan | null): readonly string[] =>
    (plan?.findings ?? []).flatMap(({ said }) =>
      NETWORK_RISKS.includes(said.code) ? formatMessage(said) : [],
    )
  return risksOf(fresh).find((text) => !risksOf(approved).includes(text)) ?? null
}

export const findUnreviewedChange = (review: PlanReview): string | null =>
  findUnapprovedSecret(review) ?? findUnapprovedLoss(review) ?? findNetworkGuess(review)
