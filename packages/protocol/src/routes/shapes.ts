import * as z from 'zod'
import {
  ClusterNameSchema,
  ForecastIdSchema,
  NameSchema,
  RequestIdSchema,
  RunIdSchema,
  Sha256Schema,
} from '../ids.ts'
import { ProbedSchema } from '../messages/probe.ts'
import { AccessBodySchema, AccessSchema, LoginSchema } from '../resources/access.ts'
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
  AuditWitnessSchema,
  LogQuerySchema,
  LogSchema,
} from '../resources/audit.ts'
import { CertificatesShownSchema } from '../resources/certificates.ts'
import {
  AdoptionBodySchema,
  AdoptionSchema,
  ApproveBodySchema,
  ClusterSchema,
  DeletionBodySchema,
  ForecastBodySchema,
  ForecastQuerySchema,
  KubeconfigBodySchema,
  RequestShownSchema,
  RotationBodySchema,
} from '../resources/cluster.ts'
import {
  ComponentLogsQuerySchema,
  ComponentLogsSchema,
  LogComponentSchema,
} from '../resources/component-logs.ts'
import { EtcdShownSchema } from '../resources/etcd-shown.ts'
import { EventQuerySchema, HealthSchema } from '../resources/event.ts'
import { RecoveryConfirmationSchema, RecoverySchema } from '../resources/recovery.ts'
import { TaskShownSchema } from '../resources/task.ts'
import { FiringShownSchema } from '../resources/firing.ts'
import { FindingSchema, ForecastSchema, RemediesQuerySchema } from '../resources/forecast.ts'
import { HostChecksQuerySchema, HostChecksSchema } from '../resources/host-checks.ts'
import { HostSchema, ReplacementBodySchema, LogsQuerySchema, LogsSchema } from '../resources/host.ts'
import { ListQuerySchema, RunsQuerySchema } from '../resources/list-query.ts'
import { LiveQuerySchema, LiveSchema } from '../resources/live.ts'
import { OutlineSchema, OutlinesQuerySchema, SpecTextSchema } from '../resources/outline.ts'
import { NewReceiverSchema, ReceiverBodySchema, ReceiverSchema } from '../resources/receiver.ts'
import {
  SessionLinkBodySchema,
  SessionLinkSchema,
  SessionSchema,
  SignedInSchema,
  SignInBodySchema,
} from '../resources/session.ts'
import { HostRulesSchema, PortsQuerySchema, PortsShownSchema } from '../resources/ports.ts'
import { RetryQuerySchema, RunSchema } from '../resources/run.ts'
import {
  CopyDeletedSchema,
  RestorationBodySchema,
  RestorePointSchema,
  SnapshotShownSchema,
} from '../resources/snapshot.ts'
import { NetworkCheckSchema } from '../resources/network-check.ts'
import { TopologySchema } from '../resources/topology.ts'
import {
  InstallLineSchema,
  JoinTokenBodySchema,
  TokenIdSchema,
  TokenRevokedSchema,
  TokenSchema,
} from '../resources/token.ts'
import { VersionShownSchema } from '../resources/versions.ts'
import { SnapshotNameSchema } from '../snapshot.ts'
import { CopyStandingSchema } from '../snapshot-copy.ts'
import { SuccessionSchema } from '../wire/handshake.ts'
import type { RoutePlaces } from './places.ts'
import type { ROUTES, RouteName } from './table.ts'

type Text = z.ZodType<string, string>

/**
 * The schemas that a route must declare: exactly its path parameters, and a response unless that is not JSON.
 */
type Shape<K extends RouteName> = {
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
} & ([RoutePlaces<K>] extends [never]
  ? { readonly params?: never }
  : { readonly params: { readonly [Place in RoutePlaces<K>]: Text } }) &
  ((typeof ROUTES)[K] extends { readonly gives: string }
    ? { readonly answer?: never }
    : { readonly answer: z.ZodType })

/** The schemas of each route's path parameters, query, body and response. */
export const SHAPES = {
  'api.start': {},
  'api.description': {},
  'health.read': { answer: HealthSchema },
  'host.list': { query: ListQuerySchema, answer: z.array(HostSchema) },
  'host.read': { params: { name: NameSchema }, answer: HostSchema },
  'host.approve': { params: { name: NameSchema }, answer: HostSchema },
  'host.remove': { params: { name: NameSchema }, answer: HostSchema },
  'host.replace': { params: { name: NameSchema }, body: ReplacementBodySchema, answer: ForecastSchema },
  'host.checks': { params: { name: NameSchema }, query: HostChecksQuerySchema, answer: HostChecksSchema },
  'host.logs': { params: { name: NameSchema }, query: LogsQuerySchema, answer: LogsSchema },
  'host.component': {
    params: { name: NameSchema, component: LogComponentSchema },
    query: ComponentLogsQuerySchema,
    answer: ComponentLogsSchema,
  },
  'cluster.list': { query: ListQuerySchema, answer: z.array(ClusterSchema) },
  'cluster.read': { params: { name: ClusterNameSchema }, answer: ClusterSchema },
  'cluster.members': { params: { name: ClusterNameSchema }, answer: EtcdShownSchema },
  'cluster.ports': {
    params: { name: ClusterNameSchema },
    query: PortsQuerySchema,
    answer: PortsShownSchema,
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
    query: ForecastQuerySchema,
    body: ForecastBodySchema,
    answer: ForecastSchema,
  },
  'cluster.adopt': {
    params: { name: ClusterNameSchema },
    body: AdoptionBodySchema,
    answer: AdoptionSchema,
  },
  'cluster.delete': { params: { name: ClusterNameSchema }, body: DeletionBodySchema, answer: ForecastSchema },
  'cluster.rotate': { params: { name: ClusterNameSchema }, body: RotationBodySchema, answer: ForecastSchema },
  'cluster.kubeconfig': {
    params: { name: ClusterNameSchema },
    body: KubeconfigBodySchema,
    answer: RequestShownSchema,
  },
  'request.read': { params: { id: RequestIdSchema }, answer: RequestShownSchema },
  'forecast.read': { params: { id: ForecastIdSchema }, answer: ForecastSchema },
  'forecast.approve': { params: { id: ForecastIdSchema }, body: ApproveBodySchema, answer: RunSchema },
  'run.list': { query: RunsQuerySchema, answer: z.array(RunSchema) },
  'run.read': { params: { id: RunIdSchema }, answer: RunSchema },
  'run.cancel': { params: { id: RunIdSchema }, answer: RunSchema },
  'run.pause': { params: { id: RunIdSchema }, answer: RunSchema },
  'run.resume': { params: { id: RunIdSchema }, answer: RunSchema },
  'run.dialled': { params: { id: RunIdSchema }, body: ProbedSchema, answer: RunSchema },
  'run.retry': { params: { id: RunIdSchema }, query: RetryQuerySchema, answer: RunSchema },
  'token.list': { query: ListQuerySchema, answer: z.array(TokenSchema) },
  'token.make': { body: JoinTokenBodySchema, answer: InstallLineSchema },
  'token.revoke': { params: { id: TokenIdSchema }, answer: TokenRevokedSchema },
  'access.list': { query: ListQuerySchema, answer: z.array(AccessSchema) },
  'access.make': { body: AccessBodySchema, answer: LoginSchema },
  'access.own': { answer: AccessSchema },
  'access.rotate': { answer: LoginSchema },
  'access.end': { answer: AccessSchema },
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
  'snapshot.list': { query: ListQuerySchema, answer: z.array(SnapshotShownSchema) },
  'snapshot.take': { params: { name: ClusterNameSchema }, answer: RequestShownSchema },
  'snapshot.delete': {
    params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema },
    answer: ForecastSchema,
  },
  'snapshot.restore': {
    params: { name: ClusterNameSchema },
    body: RestorationBodySchema,
    answer: ForecastSchema,
  },
  'copy.fetch': { params: { cluster: ClusterNameSchema, snapshot: SnapshotNameSchema } },
  'copy.standing': {
    params: { cluster: ClusterNameSchema, snapshot: SnapshotNameSchema },
    answer: CopyStandingSchema,
  },
  'copy.bring': {
    params: { cluster: ClusterNameSchema, snapshot: SnapshotNameSchema },
    answer: CopyStandingSchema,
  },
  'copy.download': { params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema } },
  'copy.delete': {
    params: { name: ClusterNameSchema, snapshot: SnapshotNameSchema },
    answer: CopyDeletedSchema,
  },
  'firing.list': { query: ListQuerySchema, answer: z.array(FiringShownSchema) },
  'certificate.list': { query: ListQuerySchema, answer: z.array(CertificatesShownSchema) },
  'version.list': { query: ListQuerySchema, answer: z.array(VersionShownSchema) },
  'task.list': { query: ListQuerySchema, answer: z.array(TaskShownSchema) },
  'recovery.read': { answer: RecoverySchema },
  'recovery.confirm': { body: RecoveryConfirmationSchema, answer: RecoverySchema },
  'finding.list': { query: ListQuerySchema, answer: z.array(FindingSchema) },
  'event.follow': { query: EventQuerySchema },
  'succession.read': { answer: SuccessionSchema },
  'installer.download': {},
  'live.read': { answer: LiveSchema },
  'live.follow': { query: LiveQuerySchema },
  'forecast.list': { query: OutlinesQuerySchema, answer: z.array(OutlineSchema) },
  'forecast.outline': { params: { id: ForecastIdSchema }, answer: OutlineSchema },
  'forecast.spec': { params: { id: ForecastIdSchema }, answer: SpecTextSchema },
  'forecast.discard': { params: { id: ForecastIdSchema }, answer: OutlineSchema },
  'cluster.spec': { params: { name: ClusterNameSchema }, answer: SpecTextSchema },
  'snapshot.points': {
    params: { name: ClusterNameSchema },
    query: ListQuerySchema,
    answer: z.array(RestorePointSchema),
  },
  'host.rules': { params: { name: NameSchema }, answer: HostRulesSchema },
  'finding.remedies': { query: RemediesQuerySchema, answer: z.record(z.string(), z.string()) },
  'audit.log': { query: LogQuerySchema, answer: LogSchema },
  'audit.list': { query: AuditQuerySchema, answer: z.array(AuditEntrySchema) },
  'audit.witnesses': { query: ListQuerySchema, answer: z.array(AuditWitnessSchema) },
  'metrics.read': {},
  'receiver.list': { query: ListQuerySchema, answer: z.array(ReceiverSchema) },
  'receiver.add': { body: ReceiverBodySchema, answer: NewReceiverSchema },
  'receiver.test': { params: { name: NameSchema }, answer: ReceiverSchema },
  'receiver.remove': { params: { name: NameSchema }, answer: ReceiverSchema },
  'api.page': { params: { file: z.string().max(64) } },
  'session.link': { body: SessionLinkBodySchema, answer: SessionLinkSchema },
  'session.begin': { body: SignInBodySchema, answer: SignedInSchema },
  'session.read': { answer: SessionSchema },
  'session.input': { answer: SessionSchema },
  'session.end': { answer: SessionSchema },
} satisfies { readonly [K in RouteName]: Shape<K> }

type Shapes<K extends RouteName> = (typeof SHAPES)[K]
type Typed<S> = S extends z.ZodType ? z.output<S> : { readonly [Place in keyof S]: Typed<S[Place]> }

/** The path parameters, query and body that a caller passes to a route. */
export type RouteAsk<K extends RouteName> = {
  readonly [Part in Exclude<keyof Shapes<K>, 'answer'>]: Shapes<K>[Part] extends z.ZodType
    ? z.input<Shapes<K>[Part]>
    : { readonly [Place in RoutePlaces<K>]: string }
}

/** A route's input as its handler receives it: validated, with defaults applied. */
export type RouteAsked<K extends RouteName> = {
  readonly [Part in Exclude<keyof Shapes<K>, 'answer'>]: Typed<Shapes<K>[Part]>
}

/** The routes that respond with JSON. */
export type JsonRoute = {
  [K in RouteName]: 'answer' extends keyof Shapes<K> ? K : never
}[RouteName]

/** The routes whose body is a file. */
export type FileRoute = {
  [K in JsonRoute]: (typeof ROUTES)[K] extends { readonly takes: 'file' } ? K : never
}[JsonRoute]

export type RouteAnswer<K extends JsonRoute> = z.output<Shapes<K>['answer']>
