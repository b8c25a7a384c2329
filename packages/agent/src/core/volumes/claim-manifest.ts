// Kubernetes can't change a claim's volume, so the claim is deleted and created again. It must come back
// with the same fields and the same field managers, or the user's next Helm upgrade or apply fails.
import { type ClaimTemplate, LOAD_LABEL } from '@drover/protocol/volumes'
import * as z from 'zod'
import { parseJsonAs } from '../json.ts'
import { LabelsSchema } from '../kubernetes/label-selector.ts'
import { BINDING_ANNOTATION } from './claims.ts'

const ManagedFieldsSchema = z.looseObject({
  manager: z.string().default(''),
  fieldsV1: z.looseObject({ 'f:spec': z.record(z.string(), z.unknown()).optional() }).optional(),
})

/** What a claim keeps. */
export const ClaimManifestSchema = z.object({
  metadata: z.object({
    labels: LabelsSchema.default({}),
    annotations: LabelsSchema.default({}).transform((all) =>
      Object.fromEntries(Object.entries(all).filter(([key]) => !BINDING_ANNOTATION.test(key))),
    ),
    ownerReferences: z.array(z.json()).optional(),
    finalizers: z.array(z.string()).optional(),
    managedFields: z.array(ManagedFieldsSchema).default([]),
  }),
  spec: z.looseObject({
    accessModes: z.array(z.string()).default([]),
    // Without a class, the new claim would get the default one.
    storageClassName: z.string().default(''),
    resources: z
      .looseObject({ requests: z.looseObject({ storage: z.string().default('') }).prefault({}) })
      .prefault({}),
  }),
})
export type ClaimManifest = z.infer<typeof ClaimManifestSchema>

export const storageClassOf = ({ metadata, spec }: ClaimManifest): string =>
  metadata.annotations['volume.beta.kubernetes.io/storage-class'] ?? spec.storageClassName

/** The owners of a deleted claim may be gone too, and Kubernetes would then delete the restored one. */
export const manifestForBackup = ({ metadata, spec }: ClaimManifest): ClaimManifest => {
  const { labels, annotations, managedFields } = metadata
  return { metadata: { labels, annotations, managedFields }, spec }
}

/** A field without a manager conflicts with nobody. But an object needs some manager to have such fields. */
const OWNS_ONLY_VOLUME_NAME = {
  manager: 'drover',
  operation: 'Update',
  apiVersion: 'v1',
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:spec': { 'f:volumeName': {} } },
}

export const manifestFromTemplate = (template: ClaimTemplate): ClaimManifest => {
  const { labels, annotations, accessModes, storageClass, capacity } = template
  return {
    metadata: { labels, annotations, managedFields: [OWNS_ONLY_VOLUME_NAME] },
    spec: { accessModes, storageClassName: storageClass, resources: { requests: { storage: capacity } } },
  }
}

/** For the claim that has a restore's new volume until that is filled. */
export const temporaryManifestOf = (template: ClaimTemplate, volume: string): ClaimManifest =>
  manifestFromTemplate({ ...template, labels: { [LOAD_LABEL]: volume }, annotations: {} })

/** Kubernetes's own binder, and Drover, whose requests had no name before 0.32.0. */
const BINDERS: readonly string[] = ['k3s', 'kube-controller-manager', 'drover', 'unknown']

const LastAppliedSchema = z.object({ spec: z.object({ volumeName: z.string().min(1) }) })

/** Names the tool whose manifest has the claim's `volumeName`, or returns null. */
export const volumeNameManagerOf = ({
  metadata: { managedFields, annotations },
}: ClaimManifest): string | null => {
  const entry = managedFields.find(
    ({ manager, fieldsV1 }) => !BINDERS.includes(manager) && 'f:volumeName' in (fieldsV1?.['f:spec'] ?? {}),
  )
  const applied = annotations['kubectl.kubernetes.io/last-applied-configuration'] ?? ''
  return entry?.manager.slice(0, 128) ?? (parseJsonAs(LastAppliedSchema, applied) && 'kubectl')
}
