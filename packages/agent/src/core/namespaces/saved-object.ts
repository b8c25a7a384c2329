import * as z from 'zod'
import { LabelsSchema } from '../kubernetes/label-selector.ts'

/**
 * Marks an object until its restore is finished, with a `Restoring` value. It isn't a label, because an
 * operator may copy its resource's labels into a selector that can never be changed.
 */
export const RESTORING_ANNOTATION = 'drover.io/restoring'

/** A `created` object still lacks its field managers, and one that is `awaiting-owner` only its owners. */
export type Restoring = 'created' | 'awaiting-owner'

const FieldsSchema = z.record(z.string(), z.unknown())
export type Fields = Readonly<Record<string, unknown>>

const OwnerReferenceSchema = z.object({
  apiVersion: z.string().default(''),
  kind: z.string(),
  name: z.string().default(''),
  uid: z.string().default(''),
  controller: z.boolean().optional(),
  blockOwnerDeletion: z.boolean().optional(),
})
export type OwnerReference = z.infer<typeof OwnerReferenceSchema>

/** An object of any kind. Of its metadata, it has only what a restore reads or keeps. */
export const ApiObjectSchema = z.looseObject({
  metadata: z.object({
    name: z.string(),
    namespace: z.string().optional(),
    uid: z.string().optional(),
    resourceVersion: z.string().optional(),
    labels: LabelsSchema.default({}),
    annotations: LabelsSchema.default({}),
    finalizers: z.array(z.string()).optional(),
    managedFields: z.array(FieldsSchema).optional(),
    ownerReferences: z.array(OwnerReferenceSchema).optional(),
    creationTimestamp: z.string().optional(),
    deletionTimestamp: z.string().optional(),
  }),
})
export type ApiObject = z.infer<typeof ApiObjectSchema>

export const ResourceSchema = z.object({
  /** As in kubectl: `secrets`, or `deployments.apps`. */
  name: z.string(),
  kind: z.string(),
  apiVersion: z.string(),
  /** The list of its objects. */
  path: z.templateLiteral(['/', z.string()]),
  /** Its objects are cluster-wide, or in another namespace. */
  isOutside: z.literal(true).optional(),
})
export type Resource = z.infer<typeof ResourceSchema>

/** An object from a snapshot. The plan adds the optional fields. */
export const SavedObjectSchema = z.object({
  resource: ResourceSchema,
  object: ApiObjectSchema,
  /** The UIDs of its owners and of theirs. None of them is created before this object exists. */
  precedes: z.array(z.string()).optional(),
  /** It had a ready pod, so the restore waits for one. */
  hadPods: z.literal(true).optional(),
  /** For a claim, the PersistentVolume that has outlived it. */
  volume: z.string().optional(),
  /** An earlier restore has created this claim with its data, so it only needs its owners. */
  isBound: z.literal(true).optional(),
})
export type SavedObject = z.infer<typeof SavedObjectSchema>

/** Objects that can be read again and again, without all being in memory. */
export type SavedObjects = Iterable<SavedObject> | AsyncIterable<SavedObject>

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

/** Such as `Secret mail`. */
export const titleOf = ({ resource, object }: SavedObject): string =>
  `${resource.kind} ${object.metadata.name}`

/** Returns an object's `spec`, `status` or another part with fields. */
export const partOf = (object: Fields, name: string): Fields =>
  FieldsSchema.safeParse(object[name]).data ?? {}

const ConditionsSchema = z.array(z.looseObject({ type: z.string(), status: z.string() })).catch([])

export const conditionsOf = (object: ApiObject): z.infer<typeof ConditionsSchema> =>
  ConditionsSchema.parse(partOf(object, 'status')['conditions'])

export const ownersOf = ({ metadata }: ApiObject): readonly OwnerReference[] => metadata.ownerReferences ?? []

export const controllerOf = (object: ApiObject): OwnerReference | undefined =>
  ownersOf(object).find(({ controller }) => controller)

export const isClaim = ({ resource }: SavedObject): boolean => resource.name === 'persistentvolumeclaims'

export const isJob = ({ resource }: SavedObject): boolean => resource.name === 'jobs.batch'

export const isTokenSecret = ({ type }: ApiObject): boolean => type === 'kubernetes.io/service-account-token'

/** Returns what a restore has yet to do for a live object, or undefined if no restore is working on it. */
export const restoringOf = ({ metadata }: ApiObject): string | undefined =>
  metadata.annotations[RESTORING_ANNOTATION]
