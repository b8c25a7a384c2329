import * as z from 'zod'
import {
  Base64Url32BytesSchema,
  ClusterNameSchema,
  NameSchema,
  PlanIdSchema,
  RunIdSchema,
  TimeSchema,
} from '../base/ids.ts'
import { type RequestKind, REQUESTS } from '../requests/index.ts'
import { ROTATABLE_CREDENTIALS } from '../k3s/rotation.ts'
import { MessageSchema } from '../message.ts'
import { ClusterSpecSchema } from './cluster-spec.ts'
import { FindingResponseSchema, WaitResponseSchema } from './plan.ts'
import { MANIFEST_TOO_LONG, MAX_MANIFEST_CHARS } from './addon-spec.ts'
import { FieldErrorSchema } from './problem.ts'

const member = z.strictObject({
  id: z.string().describe('as decimal text, because it can be as large as 2^64'),
  name: z.string().describe('its name in etcd; empty until it has started'),
  host: z.string().nullable().describe('null: no server of the cluster has claimed it'),
  member: z.enum(['learner', 'voter']),
  leader: z.boolean(),
  healthy: z
    .boolean()
    .nullable()
    .describe(
      'as reported by its host; while the host is unreachable, true if a voter reaches the member, otherwise null',
    ),
  etcdIsVoter: z
    .boolean()
    .nullable()
    .describe(
      'the condition on its Node, which lags because k3s updates it every 15 s; null: no Node has it',
    ),
  peer: z.string().nullable().describe('the URL at which the other members reach it'),
  apart: z
    .array(z.string())
    .nullable()
    .describe("names of the other members that its host can't reach; null: not reported"),
  seenAt: TimeSchema.nullable().describe('when its host last reported it'),
})

/** A cluster's etcd members, and how many of them can fail. */
export const EtcdResponseSchema = z
  .strictObject({
    members: z.array(member),
    voters: z.int().describe('members that are voters'),
    healthy: z.int().describe('voters that are healthy and know a leader'),
    quorum: z.int().describe('how many must agree on every write'),
    tolerates: z.int().describe('how many more can be lost while the cluster still accepts writes'),
    heartbeatMs: z.int(),
    electionMs: z.int(),
  })
  .meta({ id: 'Etcd' })
export type EtcdResponse = z.infer<typeof EtcdResponseSchema>

export const ClusterResponseSchema = z
  .strictObject({
    name: ClusterNameSchema,
    spec: ClusterSpecSchema.nullable().describe('the approved spec; null until the first approval'),
    revision: z.int(),
    incarnation: z.int(),
    apiEndpoint: z.string().nullable(),
    api: z.enum(['up', 'down', 'unknown']),
    vip: z
      .strictObject({
        address: z.string(),
        hosts: z.array(z.string()).describe('the hosts that hold it now; normally exactly one server'),
      })
      .optional()
      .describe('the virtual IP; absent: none'),
    members: z.array(
      z.strictObject({
        host: z.string(),
        role: z.enum(['server', 'agent']),
        ip: z.string(),
        nodeName: z.string().optional().describe("the name of its Node; absent: the host's name"),
        externalIps: z.array(z.string()).optional().describe('its node-external-ip; absent: none'),
        online: z.boolean(),
        node: z.enum(['absent', 'notReady', 'ready', 'cordoned', 'unknown']),
        k3s: z.string().describe('state of the service'),
        version: z.string().nullable(),
        firewall: z.enum(['none', 'on trial', 'on', 'unknown']),
        seenAt: TimeSchema.nullable(),
        stale: z.boolean(),
      }),
    ),
    etcd: EtcdResponseSchema.nullable().describe('null: the cluster runs on SQLite'),
    schedules: z
      .array(
        z.strictObject({
          host: z.string(),
          name: z.string(),
          cron: z.string(),
          timeZone: z.string(),
          keep: z.int(),
          offsetS: z
            .int()
            .describe(
              "how much later than planned this host runs it, so that the servers don't all start at once",
            ),
          lastAt: TimeSchema.nullable().describe('the planned time of the last run'),
          nextAt: TimeSchema.nullable().describe(
            "the next planned time, without this host's offset and random delay",
          ),
        }),
      )
      .describe("the servers' schedules, as last reported"),
    addons: z
      .array(
        z.strictObject({
          name: z.string(),
          version: z.string().nullable().describe("the Helm chart's version; null: it is a manifest"),
          applied: z.boolean().describe('k3s has applied the version in the spec'),
          ready: z.boolean().describe('its pods are ready'),
          said: z.string().nullable().describe("why it isn't ready, as reported by k3s or a pod"),
          changedOn: z.array(z.string()).describe('servers on which someone has changed its manifests'),
          rolledBack: z.literal(true).optional().describe('an earlier revision runs; `said` is the reason'),
          hasUpdate: z
            .literal(true)
            .optional()
            .describe('the next apply brings changes of a newer Drover release'),
        }),
      )
      .optional()
      .describe('the add-ons in the spec; absent: none'),
    why: z.array(MessageSchema),
    run: RunIdSchema.nullable().describe('the current or last run'),
    pending: PlanIdSchema.nullable().describe('a plan that is waiting for approval'),
    waits: z.array(WaitResponseSchema),
    findings: z.array(FindingResponseSchema),
    createdAt: TimeSchema,
  })
  .meta({ id: 'Cluster' })
export type ClusterResponse = z.infer<typeof ClusterResponseSchema>

/**
 * Body of POST …/forecast. The spec is sent as the original YAML text, so that errors can refer to its line
 * numbers.
 */
export const PlanBodySchema = z.strictObject({
  spec: z.string().max(1_000_000).optional().describe("absent: the cluster's approved spec is planned again"),
  files: z
    .record(z.string().max(300), z.string().max(MAX_MANIFEST_CHARS, MANIFEST_TOO_LONG))
    .optional()
    .describe('contents of the files that addons[].manifest and files[].from name, by that name'),
})
/** Query of POST …/forecast. */
export const PlanQuerySchema = z.strictObject({
  upgrade: z
    .enum(['yes', 'no'])
    .default('no')
    .describe('yes: if k3s.version is a channel such as stable, resolve it to its current release'),
  adopt: z
    .enum(['yes', 'no'])
    .default('no')
    .describe("yes: adopt the existing k3s on the spec's hosts, which Drover didn't install"),
  dryRun: z
    .enum(['yes', 'no'])
    .default('no')
    .describe("yes: the plan can be approved by its ID, but isn't reported as waiting for approval"),
})
/** Body of POST …/adoption: the names of the hosts that run the existing k3s cluster to take over. */
export const AdoptionBodySchema = z.strictObject({ from: z.array(NameSchema).min(1).max(1000) })
/** A generated spec, as commented YAML, that describes the k3s already running on the hosts. */
export const AdoptionResponseSchema = z.strictObject({ spec: z.string() }).meta({ id: 'Adoption' })
/** Body of POST …/deletion: the cluster's name as confirmation, and the unreachable hosts to skip. */
export const DeletionBodySchema = z.strictObject({
  confirm: z.string().max(64),
  without: z.array(NameSchema).max(1000).default([]),
  release: z
    .boolean()
    .default(false)
    .describe('true: Drover stops managing the cluster, and leaves k3s and its data unchanged'),
})
/**
 * Body of POST …/kubeconfig: the base64url X25519 key to encrypt the kubeconfig to, and optionally a server
 * to use instead of the API endpoint.
 */
export const KubeconfigBodySchema = z.strictObject({
  sealTo: Base64Url32BytesSchema,
  server: NameSchema.optional(),
})
/** Body of POST …/rotation. */
export const RotationBodySchema = z.strictObject({
  what: z
    .enum(ROTATABLE_CREDENTIALS)
    .describe('certificates: the leaf certificates of k3s on each host, not the CAs'),
})
/** Body of POST …/approve. */
export const ApproveBodySchema = z.strictObject({ hash: z.string().regex(/^[0-9a-f]{64}$/) })

/** A one-off request as the API returns it. `answer` holds the encrypted kubeconfig once it is available. */
export const RequestResponseSchema = z
  .strictObject({
    id: z.string(),
    kind: z.enum(Object.keys(REQUESTS) as RequestKind[]),
    cluster: z.string(),
    state: z.enum(['open', 'done', 'refused', 'withdrawn']),
    askedBy: z.string(),
    askedAt: TimeSchema,
    message: z.string().nullable(),
    answer: z.string().nullable(),
  })
  .meta({ id: 'Request' })
export type RequestResponse = z.infer<typeof RequestResponseSchema>

/** Body of POST …/spec-checks. */
export const SpecCheckBodySchema = PlanBodySchema.extend({ spec: z.string().max(1_000_000) })

export const SpecCheckSchema = z
  .strictObject({ faults: z.array(FieldErrorSchema).describe('empty: the spec is valid') })
  .meta({ id: 'SpecCheck' })

/** The k3s releases that a cluster can be upgraded to. */
export const UpgradeChoicesSchema = z
  .strictObject({
    versions: z
      .array(z.string())
      .describe('newer releases of the current and the next minor version, oldest first'),
    origin: z.enum(['release', 'cache', 'file']).describe("the spec's `k3s.origin`"),
    failure: z.string().nullable().describe("why the release channels couldn't be read"),
  })
  .meta({ id: 'UpgradeChoices' })

/** The certificate expiry dates of one host, one cluster or the coordinator. */
export const CertificatesResponseSchema = z
  .strictObject({
    cluster: ClusterNameSchema.nullable().describe("null: the coordinator's own"),
    host: z.string().nullable().describe("null: they don't belong to one host"),
    use: z
      .enum(['k3s', 'api', 'ca', 'coordinator'])
      .describe(
        "k3s: the certificates of k3s on the host, renewed when it starts; api: the serving certificate on port 6443 of a server; ca: the cluster's CAs; coordinator: the coordinator's TLS certificate",
      ),
    endsAt: TimeSchema.nullable().describe('the earliest expiry time; null: unknown'),
    unknown: z
      .enum(['old-agent', 'not-told'])
      .nullable()
      .describe(
        "why endsAt isn't known: the Drover agent is too old to report it, or there was nothing to report",
      ),
    certificates: z
      .array(z.strictObject({ file: z.string(), endsAt: TimeSchema }))
      .describe("each certificate, by its path in k3s's data directory; empty if there is only one"),
  })
  .meta({ id: 'Certificates' })
export type CertificatesResponse = z.infer<typeof CertificatesResponseSchema>

/** One version of a program, and the hosts that run it. */
export const VersionResponseSchema = z
  .strictObject({
    cluster: ClusterNameSchema.nullable().describe('null: hosts without a cluster, or the coordinator'),
    program: z.enum(['k3s', 'drover-agent', 'coordinator']),
    version: z.string().nullable().describe('null: not reported yet'),
    hosts: z.array(z.string()).describe('the hosts that run it, by name'),
    wanted: z
      .string()
      .nullable()
      .describe("the desired version: the spec's for k3s, the coordinator's for a Drover agent"),
    later: z
      .array(z.string())
      .optional()
      .describe(
        'hosts that were unreachable during the upgrade; they get the desired version when they reconnect',
      ),
    newest: z
      .string()
      .nullable()
      .describe('for k3s, the newest release of the same minor version; null: unknown'),
  })
  .meta({ id: 'Version' })
export type VersionResponse = z.infer<typeof VersionResponseSchema>
