// Applying a revision again must not break another box. The boxes on which it has failed, or is still undecided,
// are the canary, and are compared with their health from before it.
import type { TemplateBody } from '@drover/protocol/templates'
import type { TemplateDraft } from '../../clusters/templates.ts'
import type { Rollout, RolloutItem } from '../../core/rollouts/rollout.ts'
import type { TemplateRevision } from '../../core/templates/template.ts'
import type { Context } from '../../fleet/context.ts'
import { readRollout } from '../../store/rollouts.ts'
import { hasPassedHealthy } from '../../core/rollouts/health-gate.ts'

export const readFailedBoxes = async (
  { db, state }: Context,
  { name, revision }: TemplateRevision,
): Promise<TemplateDraft['failed']> => {
  const record = state.templates.get(name)
  const last = record?.current.revision === revision ? await readRollout(db, record.rollout) : null
  const failed = last?.items.filter((item) => item.baseline !== null && hasNotPassed(last, item)) ?? []
  return Object.fromEntries(failed.map((item) => [item.name, item.baseline ?? []]))
}

/** Cancelling a rollout marks its canary as done, without a verdict. */
const hasNotPassed = ({ state, wave, items }: Rollout, item: RolloutItem): boolean => {
  // A person has gone on without this box, and the revision has worked elsewhere.
  if (item.state === 'skipped' && items.some(hasPassedHealthy)) return false
  if (item.state === 'failed' || item.faultAt !== undefined) return true
  if (item.state === 'done') return item.isCanary && state === 'cancelled' && item.wave === wave
  // An item that hasn't had its turn has its baseline from an earlier rollout of the revision.
  return item.attempt === 0 || item.isCanary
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
