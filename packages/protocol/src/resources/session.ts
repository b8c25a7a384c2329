import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'
import { API_ROLES } from '../api/roles.ts'

/** Body of POST /session-links. */
export const SessionLinkBodySchema = z.strictObject({
  wall: z.boolean().default(false).describe('a wall display: read-only, with no idle timeout'),
  forMinutes: z
    .int()
    .min(1)
    .max(43_200)
    .optional()
    .describe('how long the session lasts, with no idle timeout; default: 12 hours, or 30 idle minutes'),
})

/** A link that signs one browser in. */
export const SessionLinkSchema = z
  .strictObject({
    url: z.string(),
    expiresAt: TimeSchema,
    fingerprint: z.string().describe("SHA-256 of the coordinator's certificate, as browsers show it"),
    trustedUrl: z
      .string()
      .optional()
      .describe("the same link with the operator's own certificate, if one is being served"),
  })
  .meta({ id: 'SessionLink' })

/** Body of POST /session: the URL fragment of a sign-in link. */
export const SignInBodySchema = z.strictObject({ link: z.string().max(100) })

/** A web page session: the signed-in user and the expiry times. */
export const SessionSchema = z
  .strictObject({
    who: z.string(),
    token: z.string().optional().describe('the ID of the API token that opened it'),
    role: z.enum(API_ROLES),
    cluster: z.string().nullable().describe('the cluster that it is scoped to; null: all clusters'),
    wall: z.boolean(),
    since: TimeSchema,
    idleAt: TimeSchema.nullable().describe('when it expires without further user input'),
    endsAt: TimeSchema,
  })
  .meta({ id: 'Session' })
export type Session = z.infer<typeof SessionSchema>

/** Response of POST /session. */
export const SignInResponseSchema = z.strictObject({
  session: SessionSchema,
  key: z.string().describe('send it with every request as X-Drover-Key, in addition to the cookie'),
})
