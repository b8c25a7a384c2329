export { CAUSES, type CauseText, describeCause } from './describe-cause.ts'
export { describePassedCondition } from '../resources/condition.ts'
export {
  APPLY,
  createRemedy,
  fillAdvice,
  fillRemedy,
  formatRemedies,
  type Remedy,
  type RemedyKind,
  type RemedyTrial,
  RESTORE_LATEST,
} from '../messages/remedy.ts'
