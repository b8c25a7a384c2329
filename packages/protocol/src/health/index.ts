export { CAUSES, type CauseText, describeCause } from './describe-cause.ts'
export { describePassedCondition } from './describe-passed.ts'
