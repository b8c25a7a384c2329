import * as z from 'zod'
import { ClusterNameSchema, NameSchema, TimeSchema } from '../base/ids.ts'
import { type RetentionPolicy, RetentionPolicySchema } from './retention.ts'
import { S3CredentialsSchema } from './s3-credentials.ts'

export const DEFAULT_TARGET_RETENTION: RetentionPolicy = { last: 8, daily: 7, weekly: 4, monthly: 6 }
const MIN_TARGET_BYTES_PER_SECOND = 50_000

/**
 * The kinds of target, furthest from the coordinator first. Each kind except `folder` is also the scheme of
 * its targets' URLs.
 */
export const TARGET_KINDS = ['s3', 'folder'] as const
export type TargetKind = (typeof TARGET_KINDS)[number]

const TARGET_URL_FORMS: Readonly<Record<TargetKind, { readonly label: string; readonly url: RegExp }>> = {
  s3: { label: 'S3', url: /^s3:\/\/[A-Za-z0-9][\w.-]{1,254}(?:\/[^/\p{Cc}]+)*\/?$/u },
  // The characters that are left out would need escaping in a shell or in a systemd unit.
  folder: { label: 'folder', url: /^(?:\/[^/\p{Cc}'"\\%]+)+\/?$/u },
}

export const targetKindOf = (url: string): TargetKind =>
  TARGET_KINDS.find((kind) => kind !== 'folder' && url.startsWith(`${kind}://`)) ?? 'folder'

/** Names a target's kind in messages. */
export const targetLabelOf = (url: string): string => TARGET_URL_FORMS[targetKindOf(url)].label

export const TargetUrlSchema = z
  .string()
  .max(700)
  .refine(
    (url) => TARGET_URL_FORMS[targetKindOf(url)].url.test(url) && !/\/\.\.?(?:\/|$)/.test(url),
    'must be s3://BUCKET/PREFIX, or the absolute path of a folder',
  )

export const S3EndpointSchema = z
  .string()
  .max(300)
  .regex(
    /^(?:https?:\/\/)?(?:[a-z\d][\w.-]*|\[[\da-f:]+\])(?::\d{1,5})?\/?$/i,
    'must be a host or URL without a path or a password, such as s3.example.com or http://10.0.0.5:9000',
  )

export const S3RegionSchema = z.string().regex(/^[\w-]{1,64}$/, 'must be a region, such as eu-central-1')

const TargetLockSchema = z.strictObject({
  mode: z.enum(['governance', 'compliance']),
  days: z.int().min(1).max(3650),
})

const SETTINGS = {
  endpoint: S3EndpointSchema.nullable().describe('null: Amazon S3. Without a scheme, HTTPS is used'),
  region: S3RegionSchema.nullable().describe('null: us-east-1'),
  addressing: z
    .enum(['path', 'virtual'])
    .nullable()
    .describe('where the bucket is in a URL; null: in the path, except on Amazon S3'),
  ca: z
    .string()
    .max(30_000)
    .regex(/-----BEGIN CERTIFICATE-----/, 'must hold a certificate in PEM format')
    .refine((pem) => !pem.includes('PRIVATE KEY'), 'must not hold a private key')
    .nullable()
    .describe("the certificates to trust instead of the system's"),
  bandwidth: z
    .int()
    .min(MIN_TARGET_BYTES_PER_SECOND, 'must be at least 50 kB/s')
    .nullable()
    .describe('the limit for uploads, in bytes per second'),
  lock: TargetLockSchema.nullable().describe("the object lock of new backups; null: the bucket's default"),
  retention: RetentionPolicySchema,
  clusters: z
    .array(ClusterNameSchema)
    .min(1)
    .max(1000)
    .readonly()
    .nullable()
    .describe("null: all clusters. The coordinator's own backups are always uploaded"),
}

/**
 * Body of PUT /backup-targets/:name. Omitted fields keep their values, and so do omitted rules of
 * `retention`.
 */
export const TargetChangeSchema = z.strictObject({ ...SETTINGS, credentials: S3CredentialsSchema }).partial()
export type TargetChange = z.infer<typeof TargetChangeSchema>

/** Body of POST /backup-targets. */
export const NewTargetSchema = TargetChangeSchema.extend({ name: NameSchema, url: TargetUrlSchema })

/** A place off site to which backups are uploaded. Its credentials are stored apart from it. */
export const BackupTargetSchema = z.strictObject({
  name: NameSchema,
  url: TargetUrlSchema,
  ...SETTINGS,
  updatedAt: TimeSchema,
})
export type BackupTarget = z.infer<typeof BackupTargetSchema>

export const TargetResponseSchema = BackupTargetSchema.extend({
  backups: z.int().describe('how many intact backups it holds'),
  bytes: z.number().describe('their total size'),
  pending: z.int().describe('how many backups are still to be uploaded'),
  newestAt: TimeSchema.nullable().describe('the time of its newest backup'),
  checkedAt: TimeSchema.nullable().describe('when its contents were last listed'),
  unreadable: z
    .array(z.string())
    .optional()
    .describe("up to 20 backups that it can't deliver, with the reason; they don't count as intact"),
  error: z.string().nullable().describe('why it last failed; null if it works'),
}).meta({ id: 'BackupTarget' })
export type TargetResponse = z.infer<typeof TargetResponseSchema>

export const TestedTargetSchema = z.strictObject({
  target: TargetResponseSchema,
  notes: z.array(z.string()).describe('what the test found that is worth knowing'),
})
