import * as z from 'zod'
import { NameSchema, TimeSchema } from '../base/ids.ts'
import { API_ROLES } from '../api/roles.ts'

/**
 * The name of a token's owner, as shown in lists and events. It is limited to ASCII to prevent look-alike
 * names.
 */
export const UserNameSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._@+-]{0,62}$/,
    'must be letters, digits and . _ @ + -, beginning with a letter or digit, 63 characters at most',
  )

const RoleSchema = z.enum(API_ROLES)

/** An API token is valid for one year at most. */
const MAX_TOKEN_MINUTES = 525_600

/** Body of POST /access: what the new API token allows. */
export const ApiTokenBodySchema = z
  .strictObject({
    role: RoleSchema,
    name: UserNameSchema.optional().describe("the token's owner; default: you"),
    forMinutes: z
      .int()
      .min(1)
      .max(MAX_TOKEN_MINUTES)
      .optional()
      .describe('default: 30 days, or as long as your own token'),
    cluster: NameSchema.optional().describe(
      'the cluster that it is scoped to; default: that of your own token',
    ),
    ssh: z
      .boolean()
      .optional()
      .describe('true: it may reach sshd through the relay; you need that right, or the role admin'),
  })
  .meta({ id: 'AccessBody' })
export type ApiTokenBody = z.infer<typeof ApiTokenBodySchema>

/** An API token's owner, permissions and expiry. The secret is never included. */
export const ApiTokenResponseSchema = z
  .strictObject({
    id: z.string(),
    name: z.string(),
    role: RoleSchema,
    cluster: z.string().nullable().describe('the cluster that it is scoped to; null: all clusters'),
    ssh: z.literal(true).optional().describe("it may reach sshd through the relay; absent: it can't"),
    createdBy: z.string().nullable().describe('null: root on the coordinator'),
    createdAt: TimeSchema,
    expiresAt: TimeSchema,
    revokedAt: TimeSchema.nullable(),
  })
  .meta({ id: 'Access' })
export type ApiTokenResponse = z.infer<typeof ApiTokenResponseSchema>

/** Response of POST /access, shown only once: the data that `drover login` reads, and the token's permissions. */
export const LoginResponseSchema = z
  .strictObject({
    url: z.string(),
    pin: z.string(),
    key: z.string(),
    fingerprint: z.string(),
    token: z.string(),
    access: ApiTokenResponseSchema,
  })
  .meta({ id: 'Login' })
export type LoginResponse = z.infer<typeof LoginResponseSchema>
