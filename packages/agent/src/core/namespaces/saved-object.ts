import * as z from 'zod'
import { LabelsSchema } from '../kubernetes/label-selector.ts'

/** Marks an object from its creation until it has its replicas and field managers back. */
export const RESTORING_LABEL = 'drover.io/restoring'

const FieldsSchema = z.record(z.string(), z.unknown())

/** An object of any kind. Of its metadata, it has only what a restore reads or keeps. */
export const ApiObjectSchema = z.looseObject({
  metadata: z.object({
    name: z.string(),
    uid: z.string().optional(),
    labels: LabelsSchema.default({}),
    annotations: LabelsSchema.default({}),
    finalizers: z.array(z.string()).optional(),
    managedFields: z.array(FieldsSchema).optional(),
    ownerReferences: z.array(z.object({ kind: z.string(), controller: z.boolean().optional() })).optional(),
    creationTimestamp: z.string().optional(),
    deletionTimestamp: z.string().optional(),
  }),
})
export type ApiObject = z.infer<typeof ApiObjectSchema>

const ResourceSchema = z.object({
  /** As in kubectl: `secrets`, or `deployments.apps`. */
  name: z.string(),
  kind: z.string(),
  apiVersion: z.string(),
  /** The list of its objects in the namespace. */
  path: z.templateLiteral(['/', z.string()]),
})
export type Resource = z.infer<typeof ResourceSchema>

export const SavedObjectSchema = z.object({ resource: ResourceSchema, object: ApiObjectSchema })
export type SavedObject = z.infer<typeof SavedObjectSchema>

export const NAMESPACES: Resource = {
  name: 'namespaces',
  kind: 'Namespace',
  apiVersion: 'v1',
  path: '/api/v1/namespaces',
}

export const objectPathOf = ({ path }: Resource, name: string): `/${string}` =>
  `${path}/${encodeURIComponent(name)}`

export const pathOf = ({ resource, object }: SavedObject): `/${string}` =>
  objectPathOf(resource, object.metadata.name)

/** Returns an object's `spec`, `status` or another part with fields. */
export const partOf = (object: ApiObject, name: string): Readonly<Record<string, unknown>> =>
  FieldsSchema.safeParse(object[name]).data ?? {}

export const isClaim = ({ resource }: SavedObject): boolean => resource.name === 'persistentvolumeclaims'

/** True if a restore has yet to create the object, or to finish it. */
export const isUnfinished = (live: ApiObject | null): boolean =>
  live === null || RESTORING_LABEL in live.metadata.labels
