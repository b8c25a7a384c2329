import * as z from 'zod'
import { NameSchema, TimeSchema } from '../ids.ts'
import { API_ROLES } from '../roles.ts'

/**
 * The name of a token's owner, as shown in lists and events. It is limited to ASCII to prevent look-alike
 * names.
 */
export const PersonSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._@+-]{0,62}$/,
    'must be letters, digits and . _ @ + -, beginning with a letter or digit, 63 characters at most',
  )

const RoleSchema = z.enum(API_ROLES)

/** An API token is valid for one year at most. */
const LONGEST = 525_600

/** Body of POST /access: what the new API token allows. */
export const AccessBodySchema = z
  .strictObject({
    role: RoleSchema,
    name: PersonSchema.optional().describe('whose it is; default: yours'),
    forMinutes: z
      .int()
      .min(1)
      .max(LONGEST)
      .optional()
      .describe('default: 30 days, or as long as your own token'),
    cluster: NameSchema.optional().describe('the only cluster it is for; default: that of your own token'),
  })
  .meta({ id: 'AccessBody' })
export type AccessBody = z.infer<typeof AccessBodySchema>

/** An API token's owner, permissions and expiry. The secret is never included. */
export const AccessSchema = z
  .strictObject({
    id: z.string(),
    name: z.string(),
    role: RoleSchema,
    cluster: z.string().nullable().describe('the only cluster it is for; null: all'),
    createdBy: z.string().nullable().describe('null: root on the coordinator'),
    createdAt: TimeSchema,
    expiresAt: TimeSchema,
    revokedAt: TimeSchema.nullable(),
  })
  .meta({ id: 'Access' })
export type Access = z.infer<typeof AccessSchema>

/**
 * Response of POST /access, shown only once: the data that `drover login` reads, and the token's permissions.
 */
export const LoginSchema = z
  .strictObject({
    url: z.string(),
    pin: z.string(),
    key: z.string(),
    fingerprint: z.string(),
    token: z.string(),
    access: AccessSchema,
  })
  .meta({ id: 'Login' })
export type Login = z.infer<typeof LoginSchema>
