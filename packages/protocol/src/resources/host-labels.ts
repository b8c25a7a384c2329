import * as z from 'zod'
import { HostLabelsSchema, LABEL_FIELDS } from './label-spec.ts'

/** Body of POST /hosts/:name/labels. */
export const HostLabelsBodySchema = z
  .strictObject({
    set: HostLabelsSchema.default({}),
    remove: z
      .array(HostLabelsSchema.keyType)
      .default([])
      .describe("keys; one that the host doesn't have is ignored"),
    overwrite: z.boolean().default(false).describe('allows `set` to replace the value of an existing label'),
  })
  .refine(({ set, remove }) => !remove.some((key) => Object.hasOwn(set, key)), {
    path: ['remove'],
    error: "a label can't be both set and removed",
  })
export type HostLabelsBody = z.infer<typeof HostLabelsBodySchema>

const RoleSchema = z.enum(['server', 'agent']).nullable()

const AffectedClusterSchema = z.strictObject({
  name: z.string(),
  changes: z
    .array(z.strictObject({ host: z.string(), from: RoleSchema, to: RoleSchema }))
    .describe('the roles that applying its approved spec would now change; null: not a member'),
})
export type AffectedCluster = z.infer<typeof AffectedClusterSchema>

/** Response of POST /hosts/:name/labels. */
export const HostLabelsResponseSchema = z
  .strictObject({
    host: z.string(),
    ...LABEL_FIELDS,
    changed: z.array(z.string()).describe('what changed: `key=value`, or `key-` for a removal'),
    clusters: z.array(AffectedClusterSchema).describe('the clusters that plan differently because of it'),
    awaitsTemplate: z
      .string()
      .optional()
      .describe("the host's cluster, if its template reads a changed label"),
  })
  .meta({ id: 'HostLabels' })
export type HostLabelsResponse = z.infer<typeof HostLabelsResponseSchema>

/** Returns the host's labels that `set` would change, as `key=value` with the host's current value. */
export const conflictingLabels = (
  labels: Readonly<Record<string, string>>,
  set: HostLabelsBody['set'],
): string[] =>
  Object.entries(labels)
    .filter(([key, value]) => Object.hasOwn(set, key) && set[key] !== value)
    .map(([key, value]) => `${key}=${value}`)
