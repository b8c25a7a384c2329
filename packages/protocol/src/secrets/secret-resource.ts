import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'

/** The size of the largest secret that still fits into an order (a step sent to a host) after encryption. */
export const MAX_SECRET_BYTES = 12_288

const utf8Length = (text: string): number => encodeURIComponent(text).replaceAll(/%../g, '.').length

/** Why a text can't be a secret's value, or null. */
export const secretValueError = (value: string): string | null => {
  if (value === '') return 'is empty'
  if (value.includes('\0') || /\p{Surrogate}/u.test(value)) return "isn't text"
  return utf8Length(value) > MAX_SECRET_BYTES ? 'is larger than 12 KiB' : null
}

export const SecretBodySchema = z.strictObject({
  value: z
    .string()
    .refine((value) => secretValueError(value) === null, 'must be text of 1 byte to 12 KiB')
    .describe('text of 1 byte to 12 KiB; no route returns it'),
})

export const SecretResponseSchema = z.strictObject({
  cluster: z.string().describe('empty for a secret of a template'),
  template: z.string().optional().describe('the template whose clusters share it'),
  name: z.string(),
  revision: z.int().describe('rises with each new value'),
  approvedRevision: z
    .int()
    .nullable()
    .describe("the revision that hosts get; null if the approved spec doesn't use the secret"),
  setAt: TimeSchema,
  usedBy: z.array(z.string()).describe('the parts of the approved spec that refer to it'),
  clusterExists: z.boolean(),
})
export type SecretResponse = z.infer<typeof SecretResponseSchema>

export const SetSecretResponseSchema = SecretResponseSchema.extend({
  changed: z.boolean().describe('false if it had this value already'),
})
export type SetSecretResponse = z.infer<typeof SetSecretResponseSchema>
