import * as z from 'zod'

const name = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/

/** A host or cluster name: a lower-case RFC 1123 label of 1 to 63 characters. */
export const NameSchema = z
  .string()
  .regex(
    name,
    'must be lower-case letters, digits and dashes, with no dash at either end, 63 characters at most',
  )

/** A Node's name. It may have dots, and must fit into the label `kubernetes.io/hostname`. */
export const NodeNameSchema = z
  .string()
  .regex(
    /^(?=.{1,63}$)[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*$/,
    'must be a lower-case DNS name such as node-1.example.org, 63 characters at most',
  )

/** A host id: `h-` followed by 16 base32 characters of the SHA-256 of the host's Ed25519 key. */
export const HostIdSchema = z
  .string()
  .regex(/^h-[a-z2-7]{16}$/)
  .brand<'HostId'>()
export type HostId = z.infer<typeof HostIdSchema>

/** A cluster name, which is unique within a coordinator and never changes. */
export const ClusterNameSchema = NameSchema.refine(
  (value) => value !== 'local',
  'local is reserved',
).brand<'ClusterName'>()
export type ClusterName = z.infer<typeof ClusterNameSchema>

/** A generated id: a prefix (`run-`, `req-`, `fc-`, …) followed by 16 base32 characters. */
const prefixedIdSchema = (prefix: string): z.ZodString =>
  z.string().regex(new RegExp(`^${prefix}-[a-z2-7]{16}$`))

export const RunIdSchema = prefixedIdSchema('run').brand<'RunId'>()
/**
 * The id of one step execution on a host (an order): `ord-…` if the coordinator sent it, and
 * `sched-NAME-TIME`, `prune-…` or `tidy-…` for the host's own scheduled jobs.
 */
export const OrderIdSchema = z
  .string()
  .regex(/^(?:ord-[a-z2-7]{16}|(?:sched|prune|tidy)-[a-z](?:[a-z0-9-]{0,22}[a-z0-9])?-\d{8}t\d{4}z)$/)
  .brand<'OrderId'>()
export type OrderId = z.infer<typeof OrderIdSchema>
export const RequestIdSchema = prefixedIdSchema('req').brand<'RequestId'>()
export type RequestId = z.infer<typeof RequestIdSchema>
export const PlanIdSchema = prefixedIdSchema('fc').brand<'ForecastId'>()
export type PlanId = z.infer<typeof PlanIdSchema>

/** A SHA-256 as 64 lower-case hex digits. The core package never computes these itself. */
export const Sha256Schema = z.string().regex(/^[0-9a-f]{64}$/, 'must be 64 lower-case hex digits')
export type Hash = z.infer<typeof Sha256Schema>

/** Milliseconds since 1970, an integer, by the coordinator's clock. */
export const TimeSchema = z.int().min(0)
/** Milliseconds since 1970, an integer. */
export type Time = number
/** A duration in whole milliseconds. */
export type Ms = number

/** A host's k3s role. */
export type Role = 'server' | 'agent'

/** 32 raw bytes as base64url without padding. */
export const Base64Url32BytesSchema = z.string().regex(/^[A-Za-z0-9_-]{43}$/)
