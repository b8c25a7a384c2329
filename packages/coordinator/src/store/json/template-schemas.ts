import * as z from 'zod'
import type { AppliedChange } from '../../core/templates/applied-changes.ts'
import type { TemplateRecord, TemplateRevision } from '../../core/templates/template.ts'
import { storedMapSchema, storedObjectSchema, StringListSchema } from './schema-helpers.ts'
import type { ClusterTarget, Target } from '../../core/templates/target.ts'

export const STORED_TEMPLATE_REVISION = storedObjectSchema<TemplateRevision>({
  name: z.string(),
  revision: z.number(),
  text: z.string(),
  files: storedMapSchema(z.string()),
  select: storedMapSchema(z.string()),
  cluster: z.string(),
  placeholders: StringListSchema,
  version: z.string(),
  channel: z.string().nullable(),
  hasDefaults: z.literal(true).optional(),
  hasBooleans: z.literal(true).optional(),
  secrets: storedMapSchema(z.number()),
})

export const STORED_TEMPLATE = storedObjectSchema<TemplateRecord>({
  current: STORED_TEMPLATE_REVISION,
  proven: STORED_TEMPLATE_REVISION.nullable(),
  fallback: STORED_TEMPLATE_REVISION.optional(),
  rollout: z.string(),
  approvedBy: z.string(),
  approvedAt: z.number(),
})

const target = storedObjectSchema<Target>({
  template: z.string(),
  revision: z.number(),
  host: z.string(),
  labels: storedMapSchema(z.string()),
  base: z.string().nullable(),
  rollout: z.string().nullable(),
  plan: z.string().nullable(),
  isApplied: z.boolean(),
}).nullable()

export const STORED_TARGET = storedObjectSchema<ClusterTarget>({
  current: target,
  previous: target,
  handOvers: StringListSchema,
  changes: z
    .array(
      storedObjectSchema<AppliedChange>({
        revision: z.number(),
        settings: storedMapSchema(z.string()),
        baseline: StringListSchema.nullable(),
      }),
    )
    .optional(),
})
