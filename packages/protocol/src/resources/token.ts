import * as z from 'zod'
import { NameSchema, TimeSchema } from '../base/ids.ts'
import { MessageSchema } from '../message.ts'
import { mergeCidrs } from '../net/merge-cidrs.ts'
import { LabelsSchema } from './label-spec.ts'

/**
 * The maximum lifetime of a join token in minutes. `limited` applies if the token restricts who can use it,
 * and `open` applies otherwise.
 */
export const MAX_JOIN_TOKEN_MINUTES = { open: 1440, limited: 365 * 1440 } as const

/** True if the networks restrict who can use a token. Networks that together cover a whole IP family don't. */
const isLimitedByNetwork = (cidrs: readonly string[]): boolean => {
  const merged = mergeCidrs(cidrs)
  return merged.length > 0 && !merged.some((cidr) => cidr.endsWith('/0'))
}

type Approval = 'auto' | 'manual'

/**
 * A token for many hosts that lasts more than a day is stored where others can read it, such as in a
 * machine's user data. So by default its hosts wait for approval.
 */
export const joinApprovalOf = (body: {
  readonly approve?: Approval | undefined
  readonly count: number
  readonly forMinutes: number
}): Approval =>
  body.approve ?? (body.count > 1 && body.forMinutes > MAX_JOIN_TOKEN_MINUTES.open ? 'manual' : 'auto')

/** Body of POST /tokens: the options for a join token that can be used `count` times. */
export const JoinTokenBodySchema = z
  .strictObject({
    count: z.int().min(1).max(1000).default(1),
    forMinutes: z
      .int()
      .min(1)
      .max(MAX_JOIN_TOKEN_MINUTES.limited)
      .default(30)
      .describe('more than 1440 needs `approve: manual`, or a `cidr` that leaves some addresses out'),
    role: z.enum(['server', 'agent', 'any']).default('any'),
    cluster: NameSchema.optional(),
    cidr: z
      .array(z.union([z.cidrv4(), z.cidrv6()]))
      .max(16)
      .default([]),
    labels: LabelsSchema.default({}),
    approve: z
      .enum(['auto', 'manual'])
      .optional()
      .describe('default: `manual` for several hosts and more than a day, otherwise `auto`'),
    replace: NameSchema.optional().describe(
      'the host whose name a reinstalled machine takes over; a member must then be replaced',
    ),
  })
  .refine(
    (body) =>
      body.forMinutes <= MAX_JOIN_TOKEN_MINUTES.open ||
      joinApprovalOf(body) === 'manual' ||
      isLimitedByNetwork(body.cidr),
    {
      path: ['forMinutes'],
      error: "more than a day needs manual approval, or networks that don't cover every address",
    },
  )
  .meta({ id: 'JoinTokenBody' })
export type JoinTokenBody = z.infer<typeof JoinTokenBodySchema>

/** A token as the API returns it. The secret is never included. */
export const TokenResponseSchema = z
  .strictObject({
    id: z.string(),
    kind: z.enum(['join', 'api']),
    role: z.string(),
    usesLeft: z.int().nullable(),
    labels: LabelsSchema,
    createdBy: z.string().describe('for an API token, its owner; /api/v1/access has its creator'),
    createdAt: TimeSchema,
    expiresAt: TimeSchema,
    revokedAt: TimeSchema.nullable(),
    cidr: z
      .array(z.string())
      .exactOptional()
      .describe('join tokens: hosts from other networks wait for approval'),
    approve: z.enum(['auto', 'manual']).exactOptional().describe('join tokens only'),
    usableUntil: TimeSchema.exactOptional().describe(
      "join tokens: `expiresAt`, or earlier if its creator's last API token expires first",
    ),
    warning: MessageSchema.exactOptional().describe(
      'set if a join token for more than a day has uses left, and has stopped working or soon will',
    ),
  })
  .meta({ id: 'Token' })
export type TokenResponse = z.infer<typeof TokenResponseSchema>

/** Response of POST /tokens. The join command is shown only once. */
export const JoinCommandResponseSchema = z
  .strictObject({ token: TokenResponseSchema, line: z.string(), expiresAt: TimeSchema, uses: z.int() })
  .meta({ id: 'InstallLine' })
export type JoinCommandResponse = z.infer<typeof JoinCommandResponseSchema>

/** The id of a join or API token. */
export const TokenIdSchema = z.string().regex(/^[a-z2-7]{10}$/)
/** Response of DELETE /tokens/:id. */
export const TokenRevokedSchema = z.strictObject({
  revoked: z.string(),
  twins: z
    .array(z.string())
    .exactOptional()
    .describe('tokens that were created from it by rotation, and revoked with it'),
  created: z
    .array(z.string())
    .exactOptional()
    .describe('API and join tokens that were created with it, at any depth, and revoked with it'),
  related: z.array(z.string()).exactOptional().describe('valid tokens that its holder may also have'),
})
export type TokenRevoked = z.infer<typeof TokenRevokedSchema>

/** What revoking a token would do now. */
export const TokenRevocationSchema = z.strictObject({
  others: z
    .array(
      z.strictObject({
        id: z.string(),
        kind: z.enum(['join', 'api']),
        name: z.string().describe("an API token's owner, or who has created a join token"),
        role: z.string(),
      }),
    )
    .describe('the valid tokens that would be revoked with it'),
  digest: z.string().describe('send it with the revocation, which then ends no other tokens than these'),
})
export type TokenRevocation = z.infer<typeof TokenRevocationSchema>
