import { claimNameOf, type ClaimRef } from '@drover/protocol/volumes'
import * as z from 'zod'
import { OwnedMetadataSchema } from '../kubernetes/ownership.ts'
import { ClaimPodSchema, STOPPED_LABEL } from './claims.ts'

export const SCALABLE_KINDS: readonly string[] = ['Deployment', 'StatefulSet']

export const ScalableSchema = z.object({
  metadata: OwnedMetadataSchema,
  spec: z.object({
    replicas: z.number().default(1),
    template: z.object({ spec: ClaimPodSchema.shape.spec.prefault({}) }).prefault({}),
    volumeClaimTemplates: z
      .array(z.object({ metadata: z.object({ name: z.string().default('') }).prefault({}) }))
      .default([]),
    ordinals: z.object({ start: z.number().default(0) }).prefault({}),
    persistentVolumeClaimRetentionPolicy: z.object({ whenScaled: z.string().optional() }).optional(),
  }),
  status: z.object({ observedGeneration: z.number().default(0) }).prefault({}),
})
export type ClaimWorkload = z.infer<typeof ScalableSchema> & { readonly kind: string }

/** Names a workload as `workloadOf` names a pod's. */
export const workloadNameOf = ({ kind, metadata }: ClaimWorkload): string =>
  `${kind} ${claimNameOf(metadata)}`

/**
 * True if a workload in the claim's namespace has or would create a pod that uses the claim. A workload that
 * a backup has scaled to zero counts with its previous number of replicas.
 */
export const createsPodFor = ({ metadata, spec }: ClaimWorkload, { name }: ClaimRef): boolean => {
  const replicas = spec.replicas || Number(metadata.labels[STOPPED_LABEL] ?? 0)
  if (spec.template.spec.volumes.some((volume) => volume.persistentVolumeClaim?.claimName === name))
    return replicas > 0
  const [, prefix, ordinal] = /^(.+)-(0|[1-9]\d*)$/.exec(name) ?? []
  const index = Number(ordinal) - spec.ordinals.start
  return (
    index >= 0 &&
    index < replicas &&
    spec.volumeClaimTemplates.some((template) => `${template.metadata.name}-${metadata.name}` === prefix)
  )
}
