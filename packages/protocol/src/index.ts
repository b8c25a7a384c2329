export {
  NameSchema,
  HostIdSchema,
  type HostId,
  ClusterNameSchema,
  type ClusterName,
  OrderIdSchema,
  type OrderId,
  RequestIdSchema,
  type RequestId,
  type PlanId,
  Sha256Schema,
  TimeSchema,
  type Time,
  type Ms,
  type Role,
} from './base/ids.ts'
export { API_LEVEL, API_LEVEL_HEADER } from './api/level.ts'
export { type TaskResponse } from './resources/coordinator.ts'
export { once } from './base/once.ts'
export { tryOr } from './base/try-or.ts'
export {
  AGENT_CAPABILITY,
  Capability,
  CAPABILITY_FLOOR,
  isBelowFloor,
  SELF_UPDATE_CAPABILITY,
  encodeCapabilityLevel,
  readCapabilityLevel,
} from './base/capability.ts'
export { isUpdateStep, paramsForAgent, requiredCapability } from './steps/step-capabilities.ts'
export { ClusterClaimSchema, type ClusterClaim } from './k3s/claim.ts'
export { type Json, JsonSchema, canonicalJson, isObject, isSameJson, tryParseJson } from './base/json.ts'
export { ERRORS, type ErrorCode, ErrorCodeSchema, DroverError } from './errors/index.ts'
export { isWebPage, parseRetryAfter, PORTAL_HINT } from './net/http-responses.ts'
export { errorMessageOf } from './errors/error-message.ts'
export { type MessageCode, MessageSchema, type Message } from './message.ts'
export { isKnownMessageCode, createMessage, formatMessage } from './messages/format-message.ts'
export { redactSecrets } from './secrets/redact-secrets.ts'
export { explainCheck, isRenumbering, remedyFor } from './messages/remedies.ts'
export { HOST_CHECKS, type HostCheckCode, type HostCheckText } from './messages/catalog/check-messages.ts'
export { compareNames, formatNameList } from './messages/host-names.ts'
export { groupRemedy, groupSimilar, formatMessageGroup } from './messages/group-similar.ts'
export { type PlanStepGroup, buildPlanStepGroups, planRiskWarnings } from './summary/step-lines.ts'
export { latestStepAttempts } from './summary/step-states.ts'
export { FINDINGS, MESSAGES, REMEDIES } from './messages/catalog/all-messages.ts'
export { type StepClass, type StepDefinition, type StepQueue } from './steps/define-step.ts'
export { addProgress, createProgress, hasGrownFrom, hasProgress, type Progress } from './facts/progress.ts'
export { splitFactsBySource } from './facts/view.ts'
export type { Fact, ExternalFacts, HostFacts, HostView, View, ClusterViewPatch } from './facts/view.ts'
export {
  etcdStaleAfterMs,
  maxDurationMs,
  pacedMs,
  STALE_AFTER_MS,
  TIME_LIMITS_MS,
} from './base/time-limits.ts'
export { REQUESTS } from './requests/index.ts'
export type { RequestKind, RequestParams, RequestOfKind, Request } from './requests/index.ts'
export {
  type CredentialGenerations,
  CredentialGenerationsSchema,
  hasCredentialGenerations,
  KEY_ROTATION_STAGES,
  ROTATABLE_CREDENTIALS,
  type RotationCounts,
  type RotatableCredential,
} from './k3s/rotation.ts'
export {
  type ActionKey,
  type ActionOfKind,
  type Action,
  type Wait,
  type Finding,
  type Round,
  type EvacuationCheck,
  type InFlightOrder,
  type ActionHistory,
  type PlannerInput,
  type RuleResult,
  type Rule,
  type PlannedAction,
  type PlanPhase,
  type Plan,
} from './planner/plan.ts'
export type {
  Evacuation,
  K3sArtifactHashes,
  LostHost,
  ResolvedChart,
  ResolvedConfig,
  SnapshotRestore,
} from './planner/resolved-config.ts'
export type { AttemptCounts, Run, RunState } from './planner/run.ts'
export type { InterruptedHost, RunWorkloads, WorkloadReading } from './planner/workloads.ts'
export {
  copyPathSchema,
  HOST_COPY_FILES_PATH,
  HOST_COPY_LAYOUT,
  type HostCopyList,
  MAX_HOST_COPIES,
  type ReleaseFile,
  renderReleaseChecksums,
} from './backups/host-copies.ts'
export { type BackupHosts, type BackupHostsBody } from './resources/backup-hosts.ts'
export { type AppliedRevision, AppliedRevisionSchema } from './k3s/applied-revision.ts'
export { NO_CLUSTER, OrderSchema, type Order, type TypedOrder, toTypedOrder } from './steps/order.ts'
export { type Datastore, MAX_ETCD_MEMBERS } from './base/datastore.ts'
export {
  SnapshotNameSchema,
  SnapshotSchema,
  type Snapshot,
  isRestorableSnapshot,
  type SnapshotFact,
  MAX_REPORTED_SNAPSHOTS,
} from './backups/snapshot.ts'
export {
  BACKUP_FRAME_BYTES,
  MAX_BACKUP_HEADER_BYTES,
  BACKUP_TAG_BYTES,
  backupFrameAt,
  backupLayout,
  formatContentRange,
  type BackupUploadStatus,
  BackupUploadStatusSchema,
  frameIndexAtOffset,
  parseContentRange,
} from './backups/layout.ts'
export { normalizePastedYaml } from './text/normalize-pasted-text.ts'
export { ADDRESS_BITS, type Cidr, parseAddress, parseCidr } from './net/cidr.ts'
export { cidrContains, cidrsOverlap, cidrStringsOverlap, isInAny } from './net/cidr.ts'
export { completeHttpsUrl } from './net/complete-url.ts'
export { shellLine, shellQuote } from './text/shell-quote.ts'
export { canonicalAddress, cidrsForRange, mergeCidrs, formatIpAddress } from './net/merge-cidrs.ts'
export { parseProxy, ProxyError, proxySettingsFromEnv, proxyFor, formatProxyUrl } from './net/proxy.ts'
export type { ProxySettings } from './net/proxy.ts'
export { resolvePortEntry, NAMED_PORTS } from './firewall/ports.ts'
export { type PortOrRange, includesPort, portBounds, mergePorts, subtractPorts } from './firewall/ports.ts'
export {
  FIREWALL_SOURCES,
  type FirewallSource,
  type AllowRule,
  type FirewallMembers,
  type Ruleset,
  type FirewallRules,
  type RulesetDigests,
  normalizeMemberAddresses,
  canonicalRuleset,
  rulesDigest,
  memberAddressesDigest,
  rulesetDigests,
  EXAMPLE_RULESET,
} from './firewall/ruleset.ts'
export {
  type MemberListDigest,
  type FirewallMemberParams,
  toMemberListDigest,
  toRulesetParams,
  findMemberListProblem,
  verifiedMemberList,
} from './firewall/members-ref.ts'
export type { FirewallProber, ResolvedFirewall } from './planner/resolved-firewall.ts'
export { displayedK3sVersion, type HostDrift } from './facts/drift.ts'
export {
  type EtcdFact,
  type EtcdRecord,
  etcdRecordFact,
  type EtcdMember,
  isVotingByOwnReport,
  isVotingMember,
} from './facts/etcd.ts'
export {
  type FirewallFact,
  MAX_REPORTED_SSH_SESSIONS,
  NO_FIREWALL,
  type SshSession,
  UNREADABLE_RULESET_DIGESTS,
} from './facts/firewall.ts'
export { DISTRO_FIREWALLS, type DistroFirewall, SAVED_IPTABLES, FIREWALL_LAYOUT } from './firewall/layout.ts'
export {
  sqliteRollbackPath,
  K3S_LAYOUT,
  DROVER_LAYOUT,
  k3sUnitOf,
  k3sUnitFileOf,
  uninstallScriptOf,
  FALLBACK_ROUTE,
} from './k3s/paths.ts'
export { VIP_SETTINGS, type VipConfig, VipConfigSchema, serializeVipConfig } from './k3s/vip.ts'
export {
  ETCD_PORTS,
  type EtcdTiming,
  etcdArgs,
  K3S_ETCD_TIMING,
  quorumOf,
  toleratedFailures,
} from './k3s/etcd.ts'
export {
  ConfigValueSchema,
  type ConfigValue,
  K3sConfigSchema,
  type K3sConfig,
  renderK3sConfig,
  restartRelevantConfig,
  serverUrlFromConfig,
  nodeIpFromConfig,
  nodeNameFromConfig,
  withoutJoinSettings,
} from './k3s/config.ts'
export {
  KUBELET_SYSCTLS,
  EMPTY_SYSCTL_STATE,
  SYSCTL_NAMES,
  type SysctlName,
  type Sysctls,
  sysctlEntries,
  originalSysctls,
  SysctlsSchema,
  sysctlsToRestore,
  differingSysctls,
  type SysctlValues,
  SysctlValuesSchema,
} from './k3s/kubelet.ts'
export {
  k3sAddonName,
  EMPTY_MANIFEST,
  MANIFESTS_DIR,
  manifestNameOf,
  manifestPath,
  type ManifestReadinessChecks,
  parseManifestHeader,
  renderManifest,
} from './k3s/manifest.ts'
export {
  type AddonSpec,
  AddonSpecSchema,
  MANIFEST_TOO_LONG,
  MAX_MANIFEST_CHARS,
  MAX_SPEC_REQUEST_BYTES,
} from './resources/addon-spec.ts'
export { textDigest } from './text/text-digest.ts'
export {
  CHART_LABEL,
  DRAINED_LABEL,
  MANAGED_LABELS_KEY,
  MAX_LABELS_AND_TAINTS,
  LabelsAndTaintsSchema,
  parseLabelOrTaint,
} from './k3s/labels-and-taints.ts'
export { k3sBinaryAssetName, K3S_RELEASES_URL, k3sReleaseUrl } from './k3s/version.ts'
export { K3sVersionSchema, parseK3sVersion, compareK3sVersions, endOfLifeOf } from './k3s/version.ts'
export { canDowngradeInPlace, LAST_K3S_WITH_ETCD_3_5, NEWEST_KNOWN_K3S_MINOR } from './k3s/version.ts'
export { STEPS, type StepKind, type StepParams, type StepResult, isStepKind } from './steps/index.ts'
export {
  INVENTORY_SECTIONS,
  type InventorySectionName,
  InventorySchema,
  type Inventory,
} from './inventory/index.ts'
export { type HardwareSection } from './inventory/hardware.ts'
export { type HostStateSection, type HostCertificates } from './inventory/host-state.ts'
export { type HostMeasurements } from './inventory/measured.ts'
export { GPU_VENDORS, type GpuVendor, type HostTraits, MAX_LONGHORN_GROUPS } from './inventory/traits.ts'
export { type ExistingK3s, ExistingK3sSchema } from './inventory/existing-k3s.ts'
export { type Address, NetworkSectionSchema, type NetworkSection } from './inventory/network.ts'
export {
  LOG_COMPONENTS,
  type LogStart,
  type LogComponent,
  type LogLine,
  MAX_LOG_LINES,
} from './wire-messages/component-logs.ts'
export { INVENTORY_REQUEST_MESSAGES, MESSAGE_LIMIT_CATEGORIES } from './wire-messages/to-coordinator.ts'
export {
  HOST_FACTS,
  OWN_FACT_NAMES,
  DEFAULT_OWN_FACTS,
  DEFAULT_REPORTED_FACTS,
  toPlannerFacts,
  type SelfReportedFacts,
  type ReportedFacts,
  type SelfReportedFactName,
} from './facts/index.ts'
export { HostFactsMessageSchema, type HostFactsMessage } from './wire-messages/to-coordinator.ts'
export {
  NODE_LIST_LIMITS,
  ObservedNodeSchema,
  type ObservedNode,
  type NodeListReport,
} from './wire-messages/nodes.ts'
export { OrderReportSchema, type OrderReport } from './wire-messages/order-report.ts'
export {
  MAX_WATCHED_CHANNELS,
  TO_AGENT_SCHEMAS,
  type ToAgentName,
  type ToAgentBody,
} from './wire-messages/to-agent.ts'
export {
  TO_COORDINATOR_SCHEMAS,
  type ToCoordinatorName,
  type ToCoordinatorBody,
} from './wire-messages/to-coordinator.ts'
export {
  type ApiTokenResponse,
  type ApiTokenBody,
  ApiTokenBodySchema,
  type LoginResponse,
} from './resources/access.ts'
export { type Artifact } from './resources/artifact.ts'
export {
  ClusterSpecSchema,
  firewallOf,
  shutdownGraceOf,
  type ClusterSpec,
  datastoreOf,
  etcdQuotaMb,
  desiredServerCount,
} from './resources/cluster-spec.ts'
export { closestMatch, editDistance } from './text/closest-match.ts'
export { SPEC_SCHEMA_COMMENT, SPEC_SCHEMA_FILE } from './resources/spec-schema-file.ts'
export { type EtcdResponse, EtcdResponseSchema } from './resources/etcd.ts'
export { ClusterResponseSchema, type ClusterResponse, type RequestResponse } from './resources/cluster.ts'
export { type ComponentLogs } from './resources/component-logs.ts'
export { type Event, EventSeqSchema } from './resources/event.ts'
export {
  type WaitResponse,
  FindingResponseSchema,
  PlanSchema,
  type PlanResponse,
  type Diff,
} from './resources/plan.ts'
export { type CertificatesResponse } from './resources/certificates.ts'
export { type PortsResponse, PortsResponseSchema } from './resources/network.ts'
export { type NetworkCheck, NetworkCheckSchema, type NetworkPath } from './resources/network.ts'
export { PATH_PROBE_LIMITS } from './wire-messages/network-paths.ts'
export { type Topology, TopologySchema } from './resources/network.ts'
export { type VersionResponse } from './resources/versions.ts'
export { ScheduledJobResponseSchema, type ScheduledJobResponse } from './resources/scheduled-job.ts'
export { HostResponseSchema, type HostResponse } from './resources/host.ts'
export { type CheckResponse, type HostChecks } from './resources/host-checks.ts'
export { type FieldError, ProblemSchema, type Problem } from './resources/problem.ts'
export {
  SnapshotResponseSchema,
  type SnapshotResponse,
  snapshotNameForRequest,
} from './resources/snapshot.ts'
export type { RestorePoint } from './resources/snapshot.ts'
export {
  type PortProbeRequest,
  type OrderResponse,
  RunResponseSchema,
  type RunResponse,
} from './resources/run.ts'
export {
  joinApprovalOf,
  JoinTokenBodySchema,
  MAX_JOIN_TOKEN_MINUTES,
  type JoinTokenBody,
  type TokenResponse,
  type JoinCommandResponse,
  type TokenRevoked,
} from './resources/token.ts'
export {
  type AffectedCluster,
  conflictingLabels,
  type HostLabelsBody,
  HostLabelsBodySchema,
  type HostLabelsResponse,
} from './resources/host-labels.ts'
export { API_ROLES, type ApiRole, hasPermission, canGrantRole, type Permission } from './api/roles.ts'
export { type RateLimitClass, type Route, routeErrorCodes, type RouteSubject } from './routes/route.ts'
export {
  type FileUploadRoute,
  type ParsedRouteInput,
  ROUTE_NAMES,
  type RouteName,
  ROUTES,
  routeUrl,
} from './routes/table.ts'
export { STRICT_JSON_LIMITS, parseStrictJson } from './base/strict-json.ts'
export { type Cron, parseCron } from './schedule/cron.ts'
export {
  type ScheduledJob,
  scheduledJobId,
  parseScheduledJobId,
  formatCompactTime,
} from './schedule/scheduled-job-id.ts'
export { nextCronTime, previousCronTime, type LocalTimeConverter } from './schedule/cron-times.ts'
export {
  CronSchema,
  type Schedule,
  ScheduleNameSchema,
  ScheduleSchema,
  serializeSchedules,
} from './schedule/schedule.ts'
export { wallClockOf } from './schedule/wall-clock.ts'
export { nextWindowOpening } from './schedule/window.ts'
export { userSecretSealContext, orderSecretSealContext, clusterTokensSealContext } from './steps/order.ts'
export type { CauseFix } from './health/cause.ts'
export { HEALTH_CHECKS, type HealthCheck, type HealthResult, type RestartReason } from './facts/health.ts'
export {
  CLUSTER_CONDITIONS,
  type ClusterConditions,
  type ClusterConditionType,
  type Condition,
  HOST_CONDITIONS,
  type HostConditionType,
} from './resources/condition.ts'
export { LATE_DEPLOYMENT_PREFIX, MAX_REPORTED_UNREADY_PODS, isK3sRunning } from './facts/k3s.ts'
export {
  cachedChartHash,
  type Chart,
  chartFileName,
  ADDON_CHARTS,
  type ChartValues,
  builtInAddonChart,
  STATIC_CHARTS_DIR,
} from './k3s/charts.ts'
export {
  ADDON_OS_PACKAGES,
  type PackageManager,
  type AddonWithPackages,
  packagesMarkerPath,
} from './k3s/packages.ts'
export {
  type AuditCheckpoint,
  AuditCheckpointSchema,
  AUDIT_CHECKPOINT_RETENTION,
} from './wire-messages/audit-heads.ts'
export {
  type AuditEntry,
  AuditEntrySchema,
  type HostAuditCheckpoints,
  type ActivityLogEntry,
} from './resources/audit.ts'
export type { Overview, OverviewChange, ClusterOverview, HostOverview } from './resources/overview.ts'
export { type Effect, EFFECT_HARMS, type EffectKind } from './resources/effect.ts'
export type { ClusterShape, PlanOutline, SpecText } from './resources/plan-outline.ts'
export {
  type NotificationChannelResponse,
  type NotificationChannelBody,
  NotificationChannelBodySchema,
  NOTIFICATION_FORMATS,
  type NotificationFormat,
} from './resources/notification-channel.ts'
export type { ClusterRecovery, PlannedRecovery } from './resources/cluster-recovery.ts'
export type { CoordinatorRecovery } from './resources/recovery.ts'
export type { Session } from './resources/session.ts'
export type { ResourceUsage } from './wire-messages/to-coordinator.ts'
export { AUDIT_RETENTION_DAYS, hashAuditEntry, findAuditChainBreak } from './resources/audit.ts'
export {
  type FleetQuery,
  HEALTH_FILTERS,
  type HostsQuery,
  MAX_PAGE_SIZE,
  NEXT_CURSOR_HEADER,
} from './resources/list-query.ts'
export { compareRaftPositions, type RaftPosition } from './base/raft-position.ts'
export { LAN_NETWORKS } from './net/ranges.ts'
export { POWERED_OFF_BOOT } from './steps/host-reboot.ts'
export { allLabelsOf, toLabelFields } from './resources/label-spec.ts'
export { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from './base/time-units.ts'
export { API_PORT, LOCAL_API_URL } from './base/api-port.ts'
export { type HeldWork, HeldWorkListSchema } from './backups/held-work.ts'
