export type { Cause } from './cause.ts'
export { CAUSES, type CauseContext, type CauseText, describeCause } from './describe-cause.ts'
export { describePassedCondition } from './describe-passed.ts'
