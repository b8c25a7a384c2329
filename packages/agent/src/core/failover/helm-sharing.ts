// Lets Helm upgrade a chart whose objects Drover has patched. Helm 4 refuses to change a field that another
// field manager owns, and every Helm resets the replicas unless the chart leaves them out.
import * as z from 'zod'

/** The API server's name for a client without a User-Agent. */
const OWN_MANAGER = 'unknown'
const REPLICAS_VALUE = 'deployment.replicas'

export const FieldOwnersSchema = z.object({
  metadata: z.object({
    resourceVersion: z.string(),
    managedFields: z.array(z.looseObject({ manager: z.string().optional() })).default([]),
  }),
})

/** Returns the patch that leaves Drover's fields as they are, but without an owner. Null if it owns none. */
export const disownPatchOf = ({ metadata }: z.infer<typeof FieldOwnersSchema>): object | null => {
  const managedFields = metadata.managedFields.filter(({ manager }) => manager !== OWN_MANAGER)
  return managedFields.length === metadata.managedFields.length
    ? null
    : { metadata: { ...metadata, managedFields } }
}

export const ChartSettingsSchema = z.object({
  metadata: z.object({ resourceVersion: z.string() }),
  spec: z.object({ set: z.record(z.string(), z.unknown()).default({}) }),
})

/** Returns the patch of k3s's HelmChart that makes it leave the replicas out, or set them again. */
export const chartPatchOf = (
  { metadata, spec }: z.infer<typeof ChartSettingsSchema>,
  omitsReplicas: boolean,
): object | null => {
  const isDue = spec.set[REPLICAS_VALUE] === (omitsReplicas ? undefined : 'null')
  return isDue ? { metadata, spec: { set: { [REPLICAS_VALUE]: omitsReplicas ? 'null' : null } } } : null
}

/** True if a release has failed over a field that Drover owned. */
export const isOwnConflict = (helmError: string): boolean =>
  new RegExp(`conflicts? with "${OWN_MANAGER}"`).test(helmError)
