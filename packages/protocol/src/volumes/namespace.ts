import * as z from 'zod'
import { SnapshotNameSchema } from '../backups/snapshot.ts'
import { objectNameSchema } from './claim.ts'

export const NamespaceNameSchema = z
  .string()
  .regex(/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/, 'must be the name of a namespace')

/** A restore creates the objects with the first three outcomes, and leaves the others. */
export const OBJECT_OUTCOMES = [
  'created',
  'new-address',
  'new-token',
  'exists',
  'differs',
  'other-release',
  'owned',
  'finished',
  'no-api',
  'unreadable',
] as const
export type ObjectOutcome = (typeof OBJECT_OUTCOMES)[number]

export const isCreatedOutcome = (outcome: ObjectOutcome): boolean => OBJECT_OUTCOMES.indexOf(outcome) < 3

/** What a snapshot has in a namespace, compared with the cluster. It has names, and no contents. */
export const namespaceReportSchema = () =>
  z.strictObject({
    groups: z.array(
      z.strictObject({
        outcome: z.enum(OBJECT_OUTCOMES),
        kind: z.string().describe('for `no-api` and `unreadable`, the name of its CRD'),
        count: z.int().min(0),
        names: z.array(z.string()).describe('the first few'),
      }),
    ),
    claims: z.array(
      z.strictObject({
        name: objectNameSchema(),
        live: z
          .enum(['missing', 'same', 'other'])
          .describe('whether the claim of that name is the saved one'),
        getsWorkload: z.boolean().describe('the restore creates a Deployment or StatefulSet that uses it'),
        retainedVolume: objectNameSchema().nullable().describe('its earlier volume, if that still exists'),
      }),
    ),
  })
export type NamespaceReport = z.infer<ReturnType<typeof namespaceReportSchema>>

/** Names the file in which a server keeps the objects that a namespace lacks. */
export const namespaceExportSchema = () =>
  z.strictObject({ namespace: NamespaceNameSchema, id: z.string().regex(/^[a-z0-9-]{1,40}$/) })

export const NamespaceRestoreSchema = z.lazy(() =>
  z.strictObject({
    snapshot: SnapshotNameSchema.optional(),
    latest: z
      .literal(true)
      .optional()
      .describe('take the newest snapshot that has the namespace, also if that was created again lately'),
  }),
)
export type NamespaceRestore = z.infer<typeof NamespaceRestoreSchema>

export const NamespaceProgressSchema = z.lazy(() =>
  z.strictObject({
    id: z.string().optional().describe('of this planning; send it with each poll. Since 0.42.0'),
    state: z.enum(['reading', 'planned', 'failed']),
    message: z.string().describe('what it is doing, or why it has failed'),
    plan: z.string().nullable().describe('the ID of the plan; nothing changes until you approve it'),
  }),
)
export type NamespaceProgress = z.infer<typeof NamespaceProgressSchema>
