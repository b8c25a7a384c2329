import * as z from 'zod'
import { MetadataSchema } from './workload.ts'

const OwnerSchema = z.object({ kind: z.string(), name: z.string(), controller: z.boolean().default(false) })

const ManagedFieldsSchema = z.object({
  manager: z.string().default(''),
  fieldsV1: z.object({ 'f:spec': z.record(z.string(), z.unknown()).default({}) }).prefault({}),
})

/** An object's metadata, with who owns the object and who has set its fields. */
export const OwnedMetadataSchema = MetadataSchema.unwrap().extend({
  ownerReferences: z.array(OwnerSchema).default([]),
  managedFields: z.array(ManagedFieldsSchema).default([]),
})
type OwnedMetadata = z.infer<typeof OwnedMetadataSchema>

/** Names an object's controlling owner, such as `Prometheus main`. */
export const controllerIn = ({ ownerReferences }: OwnedMetadata): string | undefined => {
  const owner = ownerReferences.find(({ controller }) => controller)
  return owner && `${owner.kind} ${owner.name}`
}

/** Names the field manager of a field in `spec`. Whoever changes a value takes it over from all others. */
export const managerOf = ({ managedFields }: OwnedMetadata, field: string): string | undefined =>
  managedFields.find(({ manager, fieldsV1 }) => manager !== '' && `f:${field}` in fieldsV1['f:spec'])?.manager
