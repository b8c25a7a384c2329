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
export {
  type ApplicationProblem,
  IGNORE_HEALTH_LABEL,
  isExcludedBy,
  isReportable,
  MAX_APPLICATION_PROBLEMS,
  MAX_PROBLEM_BYTES,
  MAX_PROBLEM_EVIDENCE,
  nameOfProblem,
  PROBLEM_REASONS,
  type ProblemReason,
  type ProblemSubject,
  REPORT_INCOMPLETE,
} from '../facts/applications.ts'
export type { ClusterWorkloads } from '../resources/workloads.ts'
export { type ClusterDamage, describeClusterDamage, judgeCluster } from './cluster-damage.ts'
export {
  controllerOf,
  isLive,
  isServing,
  workloadOf,
  type WorkloadPod,
  WorkloadPodSchema,
} from './workload-pod.ts'
