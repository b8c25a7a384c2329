import { DroverError } from '@drover/protocol'
import type { RolloutKindName } from '@drover/protocol/rollouts'
import type { Context } from '../../../fleet/context.ts'
import type { Obstacle, Rollout, RolloutItem } from '../../../core/rollouts/rollout.ts'
import { commonObstacleOf, updatesOldAgent } from '../obstacles.ts'
import { AGENT_UPDATE_KIND } from './agent-update.ts'
import { APPLY_KIND } from './apply.ts'
import { AUTO_PATCH_KIND } from './auto-patch.ts'
import type { RolloutKind } from './kind.ts'
import { REBOOT_KIND } from './reboot.ts'
import { templateDraftOf } from '../../../clusters/templates.ts'
import { TEMPLATE_KIND } from './template.ts'

const ROLLOUT_KINDS_BY_NAME: Readonly<Partial<Record<RolloutKindName, RolloutKind>>> = {
  apply: APPLY_KIND,
  reboot: REBOOT_KIND,
  'agent-update': AGENT_UPDATE_KIND,
  'auto-patch': AUTO_PATCH_KIND,
}

export const kindOf = (rollout: Rollout): RolloutKind => {
  const { kind } = rollout
  const found = templateDraftOf(rollout) === null ? ROLLOUT_KINDS_BY_NAME[kind] : TEMPLATE_KIND
  if (found === undefined) throw new DroverError('internal', `this version of Drover has no ${kind} rollouts`)
  return found
}

/** Returns why an item can't start now. An item that can never start is skipped, even if it is also offline. */
export const obstacleOf = (context: Context, rollout: Rollout, item: RolloutItem): Obstacle | null => {
  const own = kindOf(rollout).obstacle?.(context, rollout, item) ?? null
  const common = commonObstacleOf(context, item)
  if (common?.state === 'skipped') return common
  return own?.state === 'skipped' || updatesOldAgent(context.state, rollout, item) ? own : (common ?? own)
}
