import * as z from 'zod'
import { discardedClaimSchema } from '../volumes/claim.ts'
import {
  Base64Url32BytesSchema,
  ClusterNameSchema,
  PlanIdSchema,
  NameSchema,
  RunIdSchema,
  TimeSchema,
} from '../base/ids.ts'
import { type RequestKind, REQUESTS } from '../requests/index.ts'
import { ROTATABLE_CREDENTIALS } from '../k3s/rotation.ts'
import { MessageSchema } from '../message.ts'
import { AutoPatchStatusSchema } from './auto-patch.ts'
import { ClusterSpecSchema } from './cluster-spec.ts'
import { EtcdResponseSchema } from './etcd.ts'
import { OutageSchema } from './host-loss.ts'
import { FindingResponseSchema, WaitResponseSchema } from './plan.ts'
import { MANIFEST_TOO_LONG, MAX_MANIFEST_CHARS } from './addon-spec.ts'

export const ClusterResponseSchema = z
  .strictObject({
    name: ClusterNameSchema,
    spec: ClusterSpecSchema.nullable().describe('the approved spec; null until the first approval'),
    revision: z.int(),
    incarnation: z.int(),
    template: z
      .strictObject({ name: z.string(), revision: z.int() })
      .optional()
      .describe('the template that created it, and the revision that it was last given'),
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
        poweredOff: z
          .literal(true)
          .optional()
          .describe('a shutdown has powered it off, and it is expected to be off'),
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
          managed: z
            .literal(false)
            .optional()
            .describe("another tool manages it. Drover doesn't check it, so `ready` is always true"),
          rolledBack: z.literal(true).optional().describe('an earlier revision runs; `said` is the reason'),
          hasUpdate: z
            .literal(true)
            .optional()
            .describe('the next apply brings changes of a newer Drover release'),
        }),
      )
      .optional()
      .describe('the add-ons in the spec; absent: none'),
    autoPatch: AutoPatchStatusSchema.optional().describe('absent: the spec has no upgrade.autoPatch'),
    outage: OutageSchema.optional().describe('the workloads that lost hosts affect; absent: no host is lost'),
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
  discardClaims: z
    .array(discardedClaimSchema())
    .max(1000)
    .optional()
    .describe('the claims whose data the plan may delete with a host or an add-on, as NAMESPACE/NAME'),
})
/** Query of POST …/forecast. */
export const PlanQuerySchema = z.strictObject({
  base: z
    .string()
    .regex(/^[\da-f]{16}$/, 'must be the revision that was returned with the spec')
    .optional()
    .describe('the `revision` of the spec that this one started from; refused unless it is still current'),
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
  justEnrolled: z
    .enum(['yes', 'no'])
    .default('no')
    .describe("yes: the new hosts have only just sent their inventories, so they aren't asked again"),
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
export const ApproveBodySchema = z.strictObject({
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  startEmpty: z
    .literal(true)
    .optional()
    .describe('in a recovery, for an admin: the claims with the outcome `empty` get empty volumes'),
  emptyClaims: z
    .array(z.string().max(317))
    .max(1000)
    .optional()
    .describe('in a recovery, for an admin: lost claims that get empty volumes instead of their backups'),
  endHold: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .optional()
    .describe(
      'for an admin: also end the restore hold; the digest of the recovery report that you have read',
    ),
})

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
