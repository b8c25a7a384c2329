export {
  NameSchema,
  HostIdSchema,
  type HostId,
  ClusterNameSchema,
  type ClusterName,
  RunIdSchema,
  type RunId,
  OrderIdSchema,
  type OrderId,
  RequestIdSchema,
  type RequestId,
  ForecastIdSchema,
  type ForecastId,
  Sha256Schema,
  type Hash,
  TimeSchema,
  type Time,
  type Ms,
} from './ids.ts'
export { API_LEVEL, API_LEVEL_HEADER } from './api-level.ts'
export { type ApiLevels } from './resources/api-level.ts'
export { once } from './once.ts'
export { AGENT_CAPABILITY, Capability, capabilityEntry, capabilityOf } from './capability.ts'
export { paramsForAgent, requiredCapability, STEP_CAPABILITIES } from './steps/step-capabilities.ts'
export { ClaimSchema, type Claim } from './claim.ts'
export { type Json, JsonSchema, canonicalJson } from './json.ts'
export { ERRORS, type ErrorCode, ErrorCodeSchema, DroverError } from './errors.ts'
export { type SaidCode, SaidSchema, type Said } from './said.ts'
export { isKnownCode, say, render } from './say/render.ts'
export { NEXT_STEPS, nextStep } from './say/next-steps.ts'
export { CHECKS, type CheckCode, type CheckText } from './say/check-sentences.ts'
export { type CheckExplained, explainCheck } from './say/explain-check.ts'
export { byName, shortNames } from './say/host-names.ts'
export { type About, type Alike, groupAlike, renderAlike } from './say/alike.ts'
export { type StepLine, stepLines } from './say/step-lines.ts'
export { lastAttempts } from './say/step-states.ts'
export { stepRisks } from './say/step-risks.ts'
export { SENTENCES } from './say/sentences.ts'
export { type StepClass, type Consent, type Touch, type StepDefinition, defineStep } from './step.ts'
export {
  type Fact,
  type Role,
  type HeardFacts,
  type HostFacts,
  type ClusterFacts,
  type HostView,
  type View,
  type ViewPatch,
  splitFacts,
  STALE_AFTER,
} from './view.ts'
export {
  REQUESTS,
  type RequestKind,
  type RequestParams,
  type RequestOf,
  type Request,
} from './requests/index.ts'
export {
  type Held,
  HeldSchema,
  isHeld,
  KEY_STAGES,
  ROTATIONS,
  type Rotated,
  type Rotation,
} from './rotation.ts'
export {
  type ActionKey,
  type ActionOf,
  type Action,
  type Wait,
  type Finding,
  type Plan,
  type OpenOrder,
  type Lost,
  type Settled,
  type SettledFirewall,
  type Witness,
  type Artifacts,
  type Tried,
  type PlanInput,
  type RuleResult,
  type Rule,
  type Line,
  type Phase,
  type Forecast,
  type Attempts,
  type RunState,
  type Run,
} from './plan.ts'
export { Key32Schema, OrderSchema, type Order, type TypedOrder, typeOrder } from './order.ts'
export { DatastoreSchema, type Datastore } from './datastore.ts'
export {
  EtcdCopySchema,
  type EtcdCopy,
  SnapshotNameSchema,
  SnapshotSchema,
  type Snapshot,
  isGoodSnapshot,
  SnapshotFactSchema,
  type SnapshotFact,
  MOST_SNAPSHOTS,
  type SnapshotsHeld,
  heldSnapshots,
} from './snapshot.ts'
export {
  COPY_FRAME,
  COPY_HEAD,
  COPY_TAG,
  copyFrame,
  copyLayout,
  copyRange,
  type CopyFrame,
  type CopyLayout,
  type CopyStanding,
  CopyStandingSchema,
  frameHolding,
  readCopyRange,
} from './snapshot-copy.ts'
export { plainJson, plainText } from './text/plain-text.ts'
export { type Cidr, parseAddress, parseCidr, holds, isShared, overlaps } from './net/cidr.ts'
export { rangesToSet } from './net/usual-ranges.ts'
export { canonicalAddress, cidrsBetween, mergeCidrs, renderAddress } from './net/merge-cidrs.ts'
export {
  type Place,
  type Proxies,
  type ProxyServer,
  parseProxy,
  proxiesIn,
  proxyFor,
  shownProxy,
} from './net/proxy.ts'
export { type Opened, opensOf, PORT_NAMES, type PortName } from './firewall/port-names.ts'
export { type Ports, portSpan, mergePorts, withoutPorts } from './firewall/ports.ts'
export {
  SOURCES,
  type Source,
  type Admit,
  MembersSchema,
  type Members,
  RulesetSchema,
  type Ruleset,
  type Rules,
  type Digests,
  canonicalMembers,
  canonicalRuleset,
  rulesDigest,
  membersDigest,
  digestsOf,
} from './firewall/ruleset.ts'
export {
  type MembersRef,
  type MemberParams,
  refOf,
  toldRuleset,
  unlikeMembers,
  listedMembers,
} from './firewall/members-ref.ts'
export { EXAMPLE_RULESET } from './firewall/example.ts'
export { type Arrival, admits } from './firewall/admits.ts'
export { MOST_MEMBERS } from './etcd-id.ts'
export { type EtcdFact, type EtcdMember, saysItVotes, votes } from './facts/etcd.ts'
export {
  type FirewallFact,
  MOST_SESSIONS,
  NO_FIREWALL,
  type SshSession,
  UNKNOWN_DIGESTS,
} from './facts/firewall.ts'
export { FRONT_END_NAMES, type FrontEndName } from './firewall/front-ends.ts'
export { FIREWALL } from './firewall/paths.ts'
export { type Probe, ProbeSchema, type Probed, ProbedSchema } from './messages/probe.ts'
export { beforeEtcd, K3S, DROVER, unitOf, unitFileOf, uninstallOf } from './k3s/paths.ts'
export { ROUTE } from './k3s/route.ts'
export { VIP, type VipPart, VipPartSchema, vipText } from './k3s/vip.ts'
export {
  ETCD_PORTS,
  ETCD_QUOTA_MB,
  type EtcdTiming,
  etcdArgs,
  K3S_ETCD_TIMING,
  quorumOf,
  toleratedBy,
} from './k3s/etcd.ts'
export {
  ConfigValueSchema,
  type ConfigValue,
  K3sConfigSchema,
  type K3sConfig,
  renderConfig,
  restartText,
  serverIn,
  nodeIpIn,
  startText,
} from './k3s/config.ts'
export {
  KUBELET_SYSCTLS,
  NO_SYSCTLS,
  SYSCTL_NAMES,
  type SysctlName,
  type Sysctls,
  sysctlEntries,
  sysctlsBefore,
  SysctlsSchema,
  sysctlsToPutBack,
  sysctlsUnlike,
  type SysctlValues,
  SysctlValuesSchema,
} from './k3s/kubelet-sysctls.ts'
export {
  addonName,
  EMPTY_MANIFEST,
  MANIFESTS,
  manifestNameOf,
  manifestPath,
  type ManifestWatch,
  readManifest,
  writeManifest,
} from './k3s/manifest.ts'
export {
  type AddonSpec,
  AddonSpecSchema,
  MANIFEST_TOO_LONG,
  MAX_MANIFEST,
  MAX_SPEC_REQUEST,
} from './resources/addon-spec.ts'
export { textDigest } from './text/text-digest.ts'
export { DRAINED_LABEL } from './k3s/drained-label.ts'
export {
  GIVEN_KEY,
  MOST_NODE_WORDS,
  type NodeWord,
  NodeWordSchema,
  NodeWordsSchema,
  readNodeWord,
} from './k3s/node-words.ts'
export { releaseFile, RELEASES, releaseUrl } from './k3s/releases.ts'
export { K3sVersionSchema, versionParts, compareVersions } from './k3s/version.ts'
export { lineEnd } from './k3s/line-end.ts'
export { STEPS, type StepKind, type StepParams, type StepResult, isStepKind } from './steps/index.ts'
export { INVENTORY_SECTIONS, type SectionName, InventorySchema, type Inventory } from './inventory/index.ts'
export { HardwareSectionSchema, type HardwareSection } from './inventory/hardware.ts'
export { HostStateSectionSchema, type HostStateSection } from './inventory/host-state.ts'
export { type Measured } from './inventory/measured.ts'
export { type HostTraits } from './inventory/traits.ts'
export { type ExistingK3s, ExistingK3sSchema } from './inventory/existing-k3s.ts'
export { type HostCertificates } from './inventory/certificates.ts'
export {
  AddressSchema,
  type Address,
  NetworkSectionSchema,
  type NetworkSection,
} from './inventory/network.ts'
export {
  LOG_COMPONENTS,
  type LogBegin,
  type LogComponent,
  type LogLine,
  MOST_LOG_LINES,
} from './messages/component-logs.ts'
export { ASKS_FOR_INVENTORY, MESSAGE_CLASSES } from './messages/classes.ts'
export {
  HOST_FACTS,
  OWN_FACTS,
  BARE_FACTS,
  BARE_TOLD,
  seenFacts,
  type OwnFacts,
  type ToldFacts,
  type OwnFactName,
} from './facts/index.ts'
export { type FactDefinition } from './facts/define-fact.ts'
export { type Frozen } from './frozen.ts'
export { HostFactsMessageSchema, type HostFactsMessage } from './messages/facts.ts'
export {
  NODES_LIMITS,
  NodeSeenSchema,
  type NodeSeen,
  NodesMessageSchema,
  type NodesMessage,
} from './messages/nodes.ts'
export { OrderReportSchema, type OrderReport } from './messages/order-report.ts'
export { TO_AGENT, type ToAgent, type ForAgent } from './messages/to-agent.ts'
export { TO_COORDINATOR, type ToCoordinator, type FromAgent } from './messages/to-coordinator.ts'
export {
  type Access,
  type AccessBody,
  AccessBodySchema,
  AccessSchema,
  type Login,
  LoginSchema,
  PersonSchema,
} from './resources/access.ts'
export { ArtifactSchema, type Artifact, ArtifactQuerySchema } from './resources/artifact.ts'
export {
  LabelsSchema,
  TaintSchema,
  ClusterSpecSchema,
  type ClusterSpec,
  datastoreOf,
  etcdQuotaMb,
  serversOf,
} from './resources/cluster-spec.ts'
export { type EtcdShown, EtcdShownSchema } from './resources/etcd-shown.ts'
export { FirewallSpecSchema, type FirewallSpec } from './resources/firewall-spec.ts'
export {
  ClusterSchema,
  type Cluster,
  ForecastBodySchema,
  DeletionBodySchema,
  KubeconfigBodySchema,
  ApproveBodySchema,
  RequestShownSchema,
  type RequestShown,
} from './resources/cluster.ts'
export { type ComponentLogs } from './resources/component-logs.ts'
export { EventSchema, type Event, EventSeqSchema, HealthSchema } from './resources/event.ts'
export {
  WaitSchema,
  type WaitShown,
  FindingSchema,
  ForecastSchema,
  type ForecastShown,
} from './resources/forecast.ts'
export { type CertificatesShown } from './resources/certificates.ts'
export { type PortsShown, PortsShownSchema } from './resources/ports.ts'
export { type NetworkCheck, NetworkCheckSchema, type NetworkPath } from './resources/network-check.ts'
export { PATH_LIMITS } from './messages/paths.ts'
export { type Topology, TopologySchema } from './resources/topology.ts'
export { type VersionShown } from './resources/versions.ts'
export { FiringShownSchema, type FiringShown } from './resources/firing.ts'
export { HostSchema, type Host } from './resources/host.ts'
export { type CheckShown, type HostChecks } from './resources/host-checks.ts'
export { FaultSchema, type Fault, ProblemSchema, type Problem } from './resources/problem.ts'
export {
  SnapshotShownSchema,
  type SnapshotShown,
  RestorationBodySchema,
  snapshotOfRequest,
} from './resources/snapshot.ts'
export { type DialShown, type OrderShown, RunSchema, type RunShown } from './resources/run.ts'
export {
  JoinTokenBodySchema,
  type JoinTokenBody,
  TokenSchema,
  type Token,
  InstallLineSchema,
  type InstallLine,
  type TokenRevoked,
} from './resources/token.ts'
export { API_ROLES, type ApiRole, hasRight, mayGive, type Right } from './roles.ts'
export { type RateClass, type Route } from './routes/route.ts'
export { ROUTE_NAMES, type RouteName, ROUTES } from './routes/table.ts'
export { type RoutePlaces } from './routes/places.ts'
export { type Subject } from './routes/subject.ts'
export {
  type FileRoute,
  type JsonRoute,
  type RouteAnswer,
  type RouteAsk,
  type RouteAsked,
  SHAPES,
} from './routes/shapes.ts'
export { ANSWERS, errorsOf } from './routes/answers.ts'
export { urlOf } from './routes/url-of.ts'
export {
  type StrictJsonLimits,
  type StrictJsonReason,
  type StrictJsonResult,
  STRICT_JSON_LIMITS,
  parseStrictJson,
} from './strict-json.ts'
export { type Cron, parseCron } from './schedule/cron.ts'
export { type Firing, type FiringWhat, firingId, readFiringId, timeName } from './schedule/firing-id.ts'
export { plannedAfter, plannedBefore, type WallClock } from './schedule/planned-times.ts'
export {
  CronSchema,
  type Schedule,
  ScheduleNameSchema,
  ScheduleSchema,
  schedulesText,
  TimeZoneSchema,
} from './schedule/schedule.ts'
export { wallClockOf } from './schedule/wall-clock.ts'
export { opensNext, WindowSchema } from './schedule/window.ts'
export { answerContextOf, sealContextOf, tokensContextOf } from './seal-context.ts'
export { MOST_LATE_PODS } from './facts/late-pods.ts'
export {
  cachedChart,
  type Chart,
  chartFile,
  CHARTS,
  type ChartValues,
  knownChart,
  STATIC_CHARTS,
} from './k3s/charts.ts'
export { PACKAGE_SETS, type PackageManager, type PackageSet, packagesMark } from './k3s/packages.ts'
export { type AuditHead, AuditHeadSchema, HEADS_KEPT } from './messages/audit-heads.ts'
export { type AuditEntry, AuditEntrySchema, type AuditWitness, type LogEntry } from './resources/audit.ts'
export type { Live, LiveChange, LiveCluster, LiveHost } from './resources/live.ts'
export type { ClusterShape, Outline, SpecText } from './resources/outline.ts'
export {
  type Receiver,
  type ReceiverBody,
  ReceiverBodySchema,
  RECEIVER_FORMS,
  type ReceiverForm,
} from './resources/receiver.ts'
export type { Recovery } from './resources/recovery.ts'
export type { Session } from './resources/session.ts'
export type { RestorePoint } from './resources/snapshot.ts'
export { AUDIT_DAYS, auditDigest, findBreak } from './audit-chain.ts'
export type { TaskShown } from './resources/task.ts'
