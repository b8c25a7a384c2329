// The entry point for turning API responses into text. It doesn't import zod, so the web page can use it.
export { isPrivateAddress, isPublicAddress } from '../net/ranges.ts'
export { groupSimilar, formatMessageGroup } from '../messages/group-similar.ts'
export {
  ensureFullStop,
  pluralize,
  formatList,
  formatPackageList,
  formatDuration,
  formatSize,
  formatUtcDate,
  formatUtcMinute,
} from '../messages/format-text.ts'
export { buildSummaries, utcTimeFormatter } from './build-summaries.ts'
export { applyOverviewChange, parseOverviewChanges } from './apply-overview-change.ts'
export {
  type Summary,
  formatFaultTolerance,
  formatServerCount,
  type StatusIconKind,
  clusterFaultTolerance,
} from './concern.ts'
export { formatTokenName } from './token-name.ts'
export { auditActionOf, formatAuditAction } from './audit-actions.ts'
export {
  hasK3sFailed,
  describeUnreachableHost,
  isHostDown,
  isHostFree,
  isHostUnreachable,
  isK3sStillRunning,
  UNREACHABLE_AFTER_MS,
} from './host-status.ts'
export { compareNames, formatNameList } from '../messages/host-names.ts'
export type { HostWhatIf, LostWorkload, Occupant, Outage, WhatIf } from '../resources/host-loss.ts'
export { describeControlPlaneImpact, describeFailureImpact, isApiEndpoint } from './failure-impact.ts'
export { formatMessage, createMessage } from '../messages/format-message.ts'
export { isAdvice, isInformationalFinding } from '../messages/remedies.ts'
export { type PlanStepGroup, buildPlanStepGroups, planRiskWarnings } from './step-lines.ts'
export { countDoneSteps, countTotalSteps, isStepUnsuccessful } from './step-states.ts'
export { formatWaitLimit, withoutRunningStepWaits, formatWait } from '../messages/format-wait.ts'
export { SPEC_SCHEMA_COMMENT } from '../resources/spec-schema-file.ts'
export {
  formatLabels,
  hasLabels,
  LABEL_SELECTOR_SYNTAX,
  type LabelSelector,
  parseLabelSelector,
} from './label-selector.ts'
export { affectedClaims, claimsStartingEmpty, describeClaimResult, lacksSuccessor } from './claim-outcomes.ts'
export { ENDS_BY_ITSELF, OCCUPIED_REASONS } from './condition-concerns.ts'
export { loginLine } from './login-line.ts'
export { editDistance } from '../text/closest-match.ts'
export { formatBoxRevision, formatClusterVersion, formatRunningVersions } from './observed-versions.ts'
