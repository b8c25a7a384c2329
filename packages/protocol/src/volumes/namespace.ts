import * as z from 'zod'
import { SnapshotNameSchema } from '../backups/snapshot.ts'
import { objectNameSchema } from './claim.ts'

export const NamespaceNameSchema = z
  .string()
  .regex(/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/, 'must be the name of a namespace')

/** The largest namespace that can be restored by itself. */
export const MAX_NAMESPACE_OBJECTS = 50_000
export const MAX_NAMESPACE_BYTES = 2 ** 30

const CREATED_OUTCOMES = ['created', 'outside', 'new-address', 'new-token', 'finished', 'suspended'] as const

/** What a restore does with an object, in the order in which a plan lists them. */
export const OBJECT_OUTCOMES = [
  ...CREATED_OUTCOMES,
  'task',
  'exists',
  'differs',
  'other-release',
  'owned',
  'no-api',
  'unreadable',
] as const
export type ObjectOutcome = (typeof OBJECT_OUTCOMES)[number]

export const isCreatedOutcome = (outcome: ObjectOutcome): boolean =>
  CREATED_OUTCOMES.some((one) => one === outcome)

/** A plan names all objects with such an outcome, and only the first few of the others. */
export const isNamedOutcome = (outcome: ObjectOutcome): boolean =>
  ['outside', 'new-address', 'finished', 'suspended', 'task'].includes(outcome)

export const resumeJobCommandOf = (namespace: string, name: string): string =>
  `kubectl -n ${namespace} patch job ${name} -p '{"spec":{"suspend":false}}'`

/** A one-time task that a restore would leave out. */
export const taskNameSchema = () =>
  z
    .string()
    .max(320)
    .regex(/^[A-Za-z\d]+\/[a-z\d.-]+$/, 'must be KIND/NAME, such as Restore/nightly')

const retainedVolumeSchema = () =>
  z.strictObject({
    name: objectNameSchema(),
    createdAt: z.int(),
    folder: z
      .strictObject({ node: z.string().nullable(), path: z.string() })
      .nullable()
      .describe('null for a CSI or NFS volume'),
  })
export type RetainedVolume = z.infer<ReturnType<typeof retainedVolumeSchema>>

/** What a snapshot has in a namespace, compared with the cluster. It has names, and no contents. */
export const namespaceReportSchema = () =>
  z.strictObject({
    groups: z.array(
      z.strictObject({
        outcome: z.enum(OBJECT_OUTCOMES),
        kind: z.string().describe('for `no-api` and `unreadable`, the name of its CRD'),
        count: z.int().min(0),
        names: z.array(z.string()).describe('the first few'),
        notes: z
          .record(z.string(), z.string())
          .optional()
          .describe('by name: the rights that it grants, or the addresses that it loses'),
      }),
    ),
    started: z.array(z.string()).optional().describe('the tasks from `start` that it creates'),
    claims: z.array(
      z.strictObject({
        name: objectNameSchema(),
        live: z
          .enum(['missing', 'same', 'other'])
          .describe('whether the claim of that name is the saved one'),
        getsWorkload: z.boolean().describe('the restore creates a Deployment or StatefulSet that uses it'),
        retainedVolume: retainedVolumeSchema()
          .nullable()
          .describe('its earlier volume, if that still exists'),
      }),
    ),
  })
export type NamespaceReport = z.infer<ReturnType<typeof namespaceReportSchema>>

/** What a restore has read back from the cluster. */
export const namespaceResultSchema = () =>
  z.strictObject({
    kinds: z.record(z.string(), z.int()).describe('how many objects of each kind were restored'),
    differences: z.array(z.string()).describe('what differs from the snapshot, and why'),
  })
export type NamespaceResult = z.infer<ReturnType<typeof namespaceResultSchema>>

/** Names the files in which a server keeps the objects that a namespace lacks. */
export const namespaceExportSchema = () =>
  z.strictObject({ namespace: NamespaceNameSchema, id: z.string().regex(/^[a-z0-9-]{1,40}$/) })

export const NamespaceRestoreSchema = z.lazy(() =>
  z.strictObject({
    snapshot: SnapshotNameSchema.optional(),
    latest: z
      .literal(true)
      .optional()
      .describe('take the newest snapshot that has the namespace, also if that was created again lately'),
    start: z
      .array(taskNameSchema())
      .max(200)
      .optional()
      .describe('the one-time tasks to run again, which otherwise stay out. Since 0.42.0'),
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
