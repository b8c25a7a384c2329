export { CAUSES, type CauseText, describeCause } from './describe-cause.ts'
export { describePassedCondition } from '../resources/condition.ts'
