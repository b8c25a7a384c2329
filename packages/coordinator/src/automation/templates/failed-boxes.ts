// Applying a revision again must not break another box. The boxes on which it has failed, or is still undecided,
// are the canary, and are compared with their health from before it.
import type { TemplateBody } from '@drover/protocol/templates'
import type { TemplateDraft } from '../../clusters/templates.ts'
import { hasNotPassed } from '../../core/rollouts/health-gate.ts'
import type { RolloutItem } from '../../core/rollouts/rollout.ts'
import type { TemplateRevision } from '../../core/templates/template.ts'
import type { Context } from '../../fleet/context.ts'
import { readRollout } from '../../store/rollouts.ts'

export const readFailedBoxes = async (
  { db, state }: Context,
  { name, revision }: TemplateRevision,
): Promise<TemplateDraft['failed']> => {
  const record = state.templates.get(name)
  const last = record?.current.revision === revision ? await readRollout(db, record.rollout) : null
  const failed = last?.items.filter((item) => item.baseline !== null && hasNotPassed(last, item)) ?? []
  return Object.fromEntries(failed.map((item) => [item.name, item.baseline ?? []]))
}

const MAX_CANARIES = 100

export const withFailedBoxesFirst = (
  strategy: TemplateBody['strategy'],
  { boxes, failed }: TemplateDraft,
): TemplateBody['strategy'] => {
  const canary = boxes.map(({ cluster }) => cluster).filter((name) => Object.hasOwn(failed, name))
  if (canary.length === 0) return strategy
  const named = Array.isArray(strategy?.canary) ? strategy.canary : []
  return { ...strategy, canary: [...new Set([...named, ...canary])].slice(0, MAX_CANARIES) }
}

export const withEarlierBaseline = ({ failed }: TemplateDraft, item: RolloutItem): RolloutItem =>
  Object.hasOwn(failed, item.name)
    ? {
        ...item,
        baseline: failed[item.name] ?? [],
        state: item.state === 'unchanged' ? 'pending' : item.state,
      }
    : item
