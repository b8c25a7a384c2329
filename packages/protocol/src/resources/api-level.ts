import * as z from 'zod'
import { API_LEVEL } from '../api-level.ts'

const KnownLevelSchema = z.int().min(1).max(API_LEVEL)

/** Body of PUT /api-level. */
export const ApiLevelBodySchema = z.strictObject({ level: KnownLevelSchema })

/** Body of PUT /access/:id/api-level. */
export const TokenApiLevelBodySchema = z.strictObject({
  level: KnownLevelSchema.nullable().describe("null: the installation's default"),
})

/** The default API level of one token. */
export const TokenApiLevelSchema = z
  .strictObject({
    id: z.string(),
    name: z.string(),
    level: z.int().nullable().describe("null: the installation's default"),
  })
  .meta({ id: 'TokenApiLevel' })

/** The default API levels, for requests that don't specify one. */
export const ApiLevelsSchema = z
  .strictObject({
    newest: z.int().describe('the newest level that this coordinator has'),
    default: z.int(),
    tokens: z.array(TokenApiLevelSchema).describe('valid tokens that have a default of their own'),
  })
  .meta({ id: 'ApiLevels' })
export type ApiLevels = z.infer<typeof ApiLevelsSchema>
