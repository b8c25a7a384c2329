import { claimNameOf, type ClaimRef } from '@drover/protocol/volumes'
import * as z from 'zod'
import { LabelsSchema } from '../kubernetes/label-selector.ts'
import { OwnedMetadataSchema } from '../kubernetes/ownership.ts'
import { type PodSpec, PodSpecSchema } from '../kubernetes/pod-spec.ts'
import { STOPPED_LABEL } from './claims.ts'

export const SCALABLE_KINDS: readonly string[] = ['Deployment', 'StatefulSet']

const PodTemplateSchema = z
  .object({
    metadata: z.object({ labels: LabelsSchema.default({}) }).prefault({}),
    spec: PodSpecSchema.prefault({}),
  })
  .prefault({})

export const ScalableSchema = z.object({
  metadata: OwnedMetadataSchema,
  spec: z.object({
    replicas: z.number().default(1),
    template: PodTemplateSchema,
    volumeClaimTemplates: z
      .array(z.object({ metadata: z.object({ name: z.string().default('') }).prefault({}) }))
      .default([]),
    ordinals: z.object({ start: z.number().default(0) }).prefault({}),
    persistentVolumeClaimRetentionPolicy: z.object({ whenScaled: z.string().optional() }).optional(),
  }),
  status: z
    .object({ observedGeneration: z.number().default(0), availableReplicas: z.number().default(0) })
    .prefault({}),
})
export type ClaimWorkload = z.infer<typeof ScalableSchema> & { readonly kind: string }

/** Reads a CronJob as a workload with one replica, or with none while it is suspended. */
export const CronJobSchema = z
  .object({
    metadata: OwnedMetadataSchema,
    spec: z.object({
      suspend: z.boolean().default(false),
      jobTemplate: z.object({ spec: z.object({ template: PodTemplateSchema }) }),
    }),
  })
  .transform(({ metadata, spec: { suspend, jobTemplate } }): ClaimWorkload => ({
    kind: 'CronJob',
    metadata,
    spec: {
      ...jobTemplate.spec,
      replicas: suspend ? 0 : 1,
      volumeClaimTemplates: [],
      ordinals: { start: 0 },
    },
    status: { observedGeneration: metadata.generation, availableReplicas: 1 },
  }))

export const isCronJob = ({ kind }: ClaimWorkload): boolean => kind === 'CronJob'

/** Names a workload as `workloadOf` names a pod's. */
export const workloadNameOf = ({ kind, metadata }: ClaimWorkload): string =>
  `${kind} ${claimNameOf(metadata)}`

/** Returns the ordinal of the StatefulSet's pod that a claim was made for. */
const ordinalOf = ({ metadata, spec }: ClaimWorkload, { name }: ClaimRef): number | undefined => {
  const [, prefix, ordinal] = /^(.+)-(0|[1-9]\d*)$/.exec(name) ?? []
  const isOwn = spec.volumeClaimTemplates.some((one) => `${one.metadata.name}-${metadata.name}` === prefix)
  return isOwn ? Number(ordinal) : undefined
}

/** Returns the spec of a workload's pod that uses a claim, however many replicas it has now. */
export const podSpecFor = (workload: ClaimWorkload, claim: ClaimRef): PodSpec | undefined => {
  const { metadata, spec } = workload
  const own = spec.template.spec
  if (metadata.namespace !== claim.namespace) return undefined
  const ordinal = ordinalOf(workload, claim)
  if (ordinal === undefined)
    return own.volumes.some((volume) => volume.persistentVolumeClaim?.claimName === claim.name)
      ? own
      : undefined
  const hostname = `${metadata.name}-${String(ordinal)}`
  const claims = spec.volumeClaimTemplates.map(({ metadata: { name } }) => ({
    name,
    persistentVolumeClaim: { claimName: `${name}-${hostname}` },
  }))
  const others = own.volumes.filter(({ name }) => claims.every((one) => one.name !== name))
  return { ...own, hostname, volumes: [...claims, ...others] }
}

/**
 * True if a workload has or would create a pod that uses the claim. A workload that a backup has scaled to
 * zero counts with its previous number of replicas.
 */
export const createsPodFor = (workload: ClaimWorkload, claim: ClaimRef): boolean => {
  const { metadata, spec } = workload
  const replicas = spec.replicas || Number(metadata.labels[STOPPED_LABEL] ?? 0)
  const index = (ordinalOf(workload, claim) ?? spec.ordinals.start) - spec.ordinals.start
  return podSpecFor(workload, claim) !== undefined && index >= 0 && index < replicas
}
