import * as z from 'zod'
import type { TemplateRecord, TemplateRevision } from '../../core/templates/template.ts'
import { storedMapSchema, storedObjectSchema, StringListSchema } from './schema-helpers.ts'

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
  secrets: storedMapSchema(z.number()),
})

export const STORED_TEMPLATE = storedObjectSchema<TemplateRecord>({
  current: STORED_TEMPLATE_REVISION,
  proven: STORED_TEMPLATE_REVISION.nullable(),
  rollout: z.string(),
  approvedBy: z.string(),
  approvedAt: z.number(),
})
