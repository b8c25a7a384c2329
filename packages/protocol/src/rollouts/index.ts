export {
  ITEM_STATES,
  RolloutIdSchema,
  type RolloutItemResponse,
  type RolloutItemState,
  type RolloutKindName,
  type RolloutResponse,
  RolloutSchema,
  type RolloutState,
  type RolloutSummary,
} from './rollout.ts'
export {
  DEFAULT_STRATEGY,
  MAX_ROLLOUT_ITEMS,
  MAX_WAVE_WAIT_SECONDS,
  type RolloutStrategy,
  RolloutStrategySchema,
  type StrategyRequest,
  StrategyRequestSchema,
  waveSizeOf,
  withDefaultStrategy,
} from './strategy.ts'
export {
  type ChangeGroup,
  type NewRollout,
  type RolloutPlan,
  type RolloutSpec,
  SPEC_BATCH,
} from './rollout-plan.ts'
export { nextStepsOf } from './next-steps.ts'
