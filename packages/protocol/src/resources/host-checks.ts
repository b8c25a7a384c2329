import * as z from 'zod'
import { NameSchema, TimeSchema } from '../base/ids.ts'

const RoleSchema = z.enum(['server', 'agent'])

/** Query of GET …/checks. */
export const HostChecksQuerySchema = z.strictObject({
  role: RoleSchema.optional().describe("the role to check for; default: the host's current role, or server"),
  look: z
    .enum(['again', 'last'])
    .default('last')
    .describe('again: the host measures itself first, which takes a few seconds'),
})

const CheckResponseSchema = z.strictObject({
  code: z.string().describe('the same as that of the finding in a plan'),
  about: z.string(),
  result: z
    .enum(['ok', 'note', 'asks', 'fatal', 'unknown'])
    .describe("fatal: k3s can't run on the host; unknown: not reported, which blocks nothing"),
  is: z.string().nullable().describe('what was found; null: nothing to report'),
  why: z.string().nullable().describe('what it means for k3s'),
  fix: z.string().nullable().describe('what to do, with the command'),
  step: z.string().nullable().describe('the step with which Drover fixes it; null: it needs a manual fix'),
})
export type CheckResponse = z.infer<typeof CheckResponseSchema>

/** The results of checking whether a host meets the requirements of k3s. */
export const HostChecksSchema = z
  .strictObject({
    host: NameSchema,
    role: RoleSchema.describe('the role that it was checked for'),
    cluster: z
      .string()
      .nullable()
      .describe("the cluster whose spec it was checked against; null: k3s's own defaults"),
    started: z.boolean().describe('k3s has been started there, so these checks block no plan'),
    seenAt: TimeSchema.nullable().describe(
      'when the host was measured; null: not yet, so there are no checks',
    ),
    checks: z.array(CheckResponseSchema),
  })
  .meta({ id: 'HostChecks' })
export type HostChecks = z.infer<typeof HostChecksSchema>
