import * as z from 'zod'
import {
  ClusterNameSchema,
  PlanIdSchema,
  NameSchema,
  RequestIdSchema,
  RunIdSchema,
  Sha256Schema,
} from '../ids.ts'
import { ProbeReportSchema } from '../wire-messages/probe.ts'
import { ApiTokenBodySchema, ApiTokenResponseSchema, LoginResponseSchema } from '../resources/access.ts'
import {
  ApiLevelBodySchema,
  ApiLevelsSchema,
  TokenApiLevelBodySchema,
  TokenApiLevelSchema,
} from '../resources/api-level.ts'
import { ArtifactQuerySchema, ArtifactRemovedSchema, ArtifactSchema } from '../resources/artifact.ts'
import {
  AuditEntrySchema,
  AuditQuerySchema,
  HostAuditHeadsSchema,
  ActivityLogQuerySchema,
  ActivityLogSchema,
} from '../resources/audit.ts'
import { CertificatesResponseSchema } from '../resources/certificates.ts'
import {
  AdoptionBodySchema,
  AdoptionSchema,
  ApproveBodySchema,
  ClusterResponseSchema,
  DeletionBodySchema,
  PlanBodySchema,
  PlanQuerySchema,
  KubeconfigBodySchema,
  RequestResponseSchema,
  RotationBodySchema,
} from '../resources/cluster.ts'
import {
  ComponentLogsQuerySchema,
  ComponentLogsSchema,
  LogComponentSchema,
} from '../resources/component-logs.ts'
import { EtcdResponseSchema } from '../resources/etcd.ts'
import { EventQuerySchema, HealthSchema } from '../resources/event.ts'
import { RecoveryConfirmationSchema, RecoverySchema } from '../resources/recovery.ts'
import { TaskResponseSchema } from '../resources/task.ts'
import { ScheduledJobResponseSchema } from '../resources/scheduled-job.ts'
import { FindingResponseSchema, PlanSchema, RemediesQuerySchema } from '../resources/plan.ts'
import { HostChecksQuerySchema, HostChecksSchema } from '../resources/host-checks.ts'
import { HostResponseSchema, ReplacementBodySchema, LogsQuerySchema, LogsSchema } from '../resources/host.ts'
import { ListQuerySchema, RunsQuerySchema } from '../resources/list-query.ts'
import { OverviewChangesQuerySchema, OverviewSchema } from '../resources/overview.ts'
import { PlanOutlineSchema, PlanOutlinesQuerySchema, SpecTextSchema } from '../resources/plan-outline.ts'
import {
  NewNotificationChannelSchema,
  NotificationChannelBodySchema,
  NotificationChannelResponseSchema,
} from '../resources/notification-channel.ts'
import {
  SessionLinkBodySchema,
  SessionLinkSchema,
  SessionSchema,
  SignInResponseSchema,
  SignInBodySchema,
} from '../resources/session.ts'
import { HostRulesSchema, PortsQuerySchema, PortsResponseSchema } from '../resources/ports.ts'
import { RetryQuerySchema, RunResponseSchema } from '../resources/run.ts'
import {
  BackupDeletedSchema,
  RestoreBodySchema,
  RestorePointSchema,
  SnapshotResponseSchema,
} from '../resources/snapshot.ts'
import { NetworkCheckSchema } from '../resources/network-check.ts'
import { TopologySchema } from '../resources/topology.ts'
import {
  JoinCommandResponseSchema,
  JoinTokenBodySchema,
  TokenIdSchema,
  TokenRevokedSchema,
  TokenResponseSchema,
} from '../resources/token.ts'
import { VersionResponseSchema } from '../resources/versions.ts'
import { SnapshotNameSchema } from '../snapshot.ts'
import { BackupUploadStatusSchema } from '../backup-layout.ts'
import { SuccessionSchema } from '../wire/handshake.ts'
import type { RouteParamNames } from './path-params.ts'
import type { ROUTES, RouteName } from './table.ts'

type Text = z.ZodType<string, string>

/** The schemas that a route must declare: exactly its path parameters, and a response unless that is not JSON. */
type RouteSchemaSet<K extends RouteName> = {
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
} & ([RouteParamNames<K>] extends [never]
  ? { readonly params?: never }
  : { readonly params: { readonly [Place in RouteParamNames<K>]: Text } }) &
  ((typeof ROUTES)[K] extends { readonly gives: string }
    ? { readonly answer?: never }
    : { readonly answer: z.ZodType })

/** The schemas of each route's path parameters, query, body and response. */
export const ROUTE_SCHEMAS = {
  'api.start': {},
  'api.description': {},
  'health.read': { answer: HealthSchema },
  'host.list': { query: ListQuerySchema, answer: z.array(HostResponseSchema) },
  'host.read': { params: { name: NameSchema }, answer: HostResponseSchema },
  'host.approve': { params: { name: NameSchema }, answer: HostResponseSchema },
  'host.remove': { params: { name: NameSchema }, answer: HostResponseSchema },
  'host.replace': { params: { name: NameSchema }, body: ReplacementBodySchema, answer: PlanSchema },
  'host.checks': { params: { name: NameSchema }, query: HostChecksQuerySchema, answer: HostChecksSchema },
  'host.logs': { params: { name: NameSchema }, query: LogsQuerySchema, answer: LogsSchema },
  'host.component': {
    params: { name: NameSchema, component: LogComponentSchema },
    query: ComponentLogsQuerySchema,
    answer: ComponentLogsSchema,
  },
  'cluster.list': { query: ListQuerySchema, answer: z.array(ClusterResponseSchema) },
  'cluster.read': { params: { name: ClusterNameSchema }, answer: ClusterResponseSchema },
  'cluster.members': { params: { name: ClusterNameSchema }, answer: EtcdResponseSchema },
  'cluster.ports': {
    params: { name: ClusterNameSchema },
    query: PortsQuerySchema,
    answer: PortsResponseSchema,
  },
  'cluster.check-network': { params: { name: ClusterNameSchema }, answer: NetworkCheckSchema },
  'cluster.topology': { params: { name: ClusterNameSchema }, answer: TopologySchema },
  'cluster.component': {
    params: { name: ClusterNameSchema, component: LogComponentSchema },
    query: ComponentLogsQuerySchema,
    answer: ComponentLogsSchema,
  },
  'cluster.forecast': {
    params: { name: ClusterNameSchema },
    query: PlanQuerySchema,
    body: PlanBodySchema,
    answer: PlanSchema,
  },
  'cluster.adopt': {
    params: { name: ClusterNameSchema },
    body: AdoptionBodySchema,
    answer: AdoptionSchema,
  },
  'cluster.delete': { params: { name: ClusterNameSchema }, body: DeletionBodySchema, answer: PlanSchema },
  'cluster.rotate': { params: { name: ClusterNameSchema }, body: RotationBodySchema, answer: PlanSchema },
  'cluster.kubeconfig': {
    params: { name: ClusterNameSchema },
    body: KubeconfigBodySchema,
    answer: RequestResponseSchema,
  },
  'request.read': { params: { id: RequestIdSchema }, answer: RequestResponseSchema },
  'forecast.read': { params: { id: PlanIdSchema }, answer: PlanSchema },
  'forecast.approve': { params: { id: PlanIdSchema }, body: ApproveBodySchema, answer: RunResponseSchema },
  'run.list': { query: RunsQuerySchema, answer: z.array(RunResponseSchema) },
  'run.read': { params: { id: RunIdSchema }, answer: RunResponseSchema },
  'run.cancel': { params: { id: RunIdSchema }, answer: RunResponseSchema },
  'run.pause': { params: { id: RunIdSchema }, answer: RunResponseSchema },
  'run.resume': { params: { id: RunIdSchema }, answer: RunResponseSchema },
  'run.dialled': { params: { id: RunIdSchema }, body: ProbeReportSchema, answer: RunResponseSchema },
  'run.retry': { params: { id: RunIdSchema }, query: RetryQuerySchema, answer: RunResponseSchema },
  'token.list': { query: ListQuerySchema, answer: z.array(TokenResponseSchema) },
  'token.make': { body: JoinTokenBodySchema, answer: JoinCommandResponseSchema },
  'token.revoke': { params: { id: TokenIdSchema }, answer: TokenRevokedSchema },
  'access.list': { query: ListQuerySchema, answer: z.array(ApiTokenResponseSchema) },
  'access.make': { body: ApiTokenBodySchema, answer: LoginResponseSchema },
  'access.own': { answer: ApiTokenResponseSchema },
  'access.rotate': { answer: LoginResponseSchema },
  'access.end': { answer: ApiTokenResponseSchema },
  'level.read': { answer: ApiLevelsSchema },
  'level.set': { body: ApiLevelBodySchema, answer: ApiLevelsSchema },
  'level.token': {
    params: { id: TokenIdSchema },
    body: TokenApiLevelBodySchema,
    answer: TokenApiLevelSchema,
  },
  'artifact.list': { query: ListQuerySchema, answer: z.array(ArtifactSchema) },
  'artifact.import': { params: { sha256: Sha256Schema }, query: ArtifactQuerySchema, answer: ArtifactSchema },
  'artifact.remove': { params: { sha256: Sha256Schema }, answer: ArtifactRemovedSchema },
  'artifact.download': { params: { sha256: Sha256Schema } },
  'snapshot.list': { query: ListQuerySchema, answer: z.array(SnapshotResponseSchema) },
  'snapshot.take': { params: { name: ClusterNameSchema }, answer: RequestResponseSchema },
  'snapshot.delete': {
    params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema },
    answer: PlanSchema,
  },
  'snapshot.restore': {
    params: { name: ClusterNameSchema },
    body: RestoreBodySchema,
    answer: PlanSchema,
  },
  'copy.fetch': { params: { cluster: ClusterNameSchema, snapshot: SnapshotNameSchema } },
  'copy.standing': {
    params: { cluster: ClusterNameSchema, snapshot: SnapshotNameSchema },
    answer: BackupUploadStatusSchema,
  },
  'copy.bring': {
    params: { cluster: ClusterNameSchema, snapshot: SnapshotNameSchema },
    answer: BackupUploadStatusSchema,
  },
  'copy.download': { params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema } },
  'copy.delete': {
    params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema },
    answer: BackupDeletedSchema,
  },
  'firing.list': { query: ListQuerySchema, answer: z.array(ScheduledJobResponseSchema) },
  'certificate.list': { query: ListQuerySchema, answer: z.array(CertificatesResponseSchema) },
  'version.list': { query: ListQuerySchema, answer: z.array(VersionResponseSchema) },
  'task.list': { query: ListQuerySchema, answer: z.array(TaskResponseSchema) },
  'recovery.read': { answer: RecoverySchema },
  'recovery.confirm': { body: RecoveryConfirmationSchema, answer: RecoverySchema },
  'finding.list': { query: ListQuerySchema, answer: z.array(FindingResponseSchema) },
  'event.follow': { query: EventQuerySchema },
  'succession.read': { answer: SuccessionSchema },
  'installer.download': {},
  'live.read': { answer: OverviewSchema },
  'live.follow': { query: OverviewChangesQuerySchema },
  'forecast.list': { query: PlanOutlinesQuerySchema, answer: z.array(PlanOutlineSchema) },
  'forecast.outline': { params: { id: PlanIdSchema }, answer: PlanOutlineSchema },
  'forecast.spec': { params: { id: PlanIdSchema }, answer: SpecTextSchema },
  'forecast.discard': { params: { id: PlanIdSchema }, answer: PlanOutlineSchema },
  'cluster.spec': { params: { name: ClusterNameSchema }, answer: SpecTextSchema },
  'snapshot.points': {
    params: { name: ClusterNameSchema },
    query: ListQuerySchema,
    answer: z.array(RestorePointSchema),
  },
  'host.rules': { params: { name: NameSchema }, answer: HostRulesSchema },
  'finding.remedies': { query: RemediesQuerySchema, answer: z.record(z.string(), z.string()) },
  'audit.log': { query: ActivityLogQuerySchema, answer: ActivityLogSchema },
  'audit.list': { query: AuditQuerySchema, answer: z.array(AuditEntrySchema) },
  'audit.witnesses': { query: ListQuerySchema, answer: z.array(HostAuditHeadsSchema) },
  'metrics.read': {},
  'receiver.list': { query: ListQuerySchema, answer: z.array(NotificationChannelResponseSchema) },
  'receiver.add': { body: NotificationChannelBodySchema, answer: NewNotificationChannelSchema },
  'receiver.test': { params: { name: NameSchema }, answer: NotificationChannelResponseSchema },
  'receiver.remove': { params: { name: NameSchema }, answer: NotificationChannelResponseSchema },
  'api.page': { params: { file: z.string().max(64) } },
  'session.link': { body: SessionLinkBodySchema, answer: SessionLinkSchema },
  'session.begin': { body: SignInBodySchema, answer: SignInResponseSchema },
  'session.read': { answer: SessionSchema },
  'session.input': { answer: SessionSchema },
  'session.end': { answer: SessionSchema },
} satisfies { readonly [K in RouteName]: RouteSchemaSet<K> }

type SchemasOf<K extends RouteName> = (typeof ROUTE_SCHEMAS)[K]
type Typed<S> = S extends z.ZodType ? z.output<S> : { readonly [Place in keyof S]: Typed<S[Place]> }

/** The path parameters, query and body that a caller passes to a route. */
export type RouteInput<K extends RouteName> = {
  readonly [Part in Exclude<keyof SchemasOf<K>, 'answer'>]: SchemasOf<K>[Part] extends z.ZodType
    ? z.input<SchemasOf<K>[Part]>
    : { readonly [Place in RouteParamNames<K>]: string }
}

/** A route's input as its handler receives it: validated, with defaults applied. */
export type ParsedRouteInput<K extends RouteName> = {
  readonly [Part in Exclude<keyof SchemasOf<K>, 'answer'>]: Typed<SchemasOf<K>[Part]>
}

/** The routes that respond with JSON. */
export type JsonRoute = {
  [K in RouteName]: 'answer' extends keyof SchemasOf<K> ? K : never
}[RouteName]

/** The routes whose body is a file. */
export type FileRoute = {
  [K in JsonRoute]: (typeof ROUTES)[K] extends { readonly takes: 'file' } ? K : never
}[JsonRoute]

export type RouteResponse<K extends JsonRoute> = z.output<SchemasOf<K>['answer']>
