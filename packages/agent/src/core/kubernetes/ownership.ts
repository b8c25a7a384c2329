import * as z from 'zod'
import { MetadataSchema } from './workload.ts'

const OwnerSchema = z.object({
  apiVersion: z.string().default(''),
  kind: z.string(),
  name: z.string(),
  controller: z.boolean().default(false),
})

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

/** Names the pod that an object is deleted with, as a generic ephemeral volume's claim is. */
export const ownerPodOf = ({ ownerReferences }: OwnedMetadata): string | undefined =>
  ownerReferences.find(({ kind }) => kind === 'Pod')?.name

/** Names the field manager of a field in `spec`. A manager that changes a field becomes its only owner. */
export const managerOf = ({ managedFields }: OwnedMetadata, field: string): string | undefined =>
  managedFields.find(({ manager, fieldsV1 }) => manager !== '' && `f:${field}` in fieldsV1['f:spec'])?.manager

const withPrefix = (prefix: string, name: string | undefined): string | undefined =>
  name === undefined || name === '' ? undefined : `${prefix} ${name}`

const argoApplicationOf = (metadata: OwnedMetadata): string | undefined => {
  const { annotations, labels, managedFields } = metadata
  // Before version 3, Argo CD tracks objects by a label that many charts set too.
  const isApplied = managedFields.some(({ manager }) => manager.startsWith('argocd-'))
  return (
    annotations['argocd.argoproj.io/tracking-id']?.split(':')[0] ??
    labels['argocd.argoproj.io/instance'] ??
    (isApplied ? labels['app.kubernetes.io/instance'] : undefined)
  )
}

/** Names the manifest from which k3s has applied an object. */
export const k3sManifestOf = ({ annotations }: Pick<OwnedMetadata, 'annotations'>): string | undefined =>
  annotations['objectset.rio.cattle.io/owner-gvk']?.endsWith('Kind=Addon') === true
    ? annotations['objectset.rio.cattle.io/owner-name']
    : undefined

/** Names the tool that applies the object again by itself, such as `Flux's Kustomization apps`. */
export const gitOpsToolOf = (metadata: OwnedMetadata): string | undefined =>
  withPrefix("Flux's HelmRelease", metadata.labels['helm.toolkit.fluxcd.io/name']) ??
  withPrefix("Flux's Kustomization", metadata.labels['kustomize.toolkit.fluxcd.io/name']) ??
  withPrefix("Argo CD's Application", argoApplicationOf(metadata))

/** Names what would undo an edit of the object, such as `Cluster db` or `the Helm release shop`. */
export const ownerOf = (metadata: OwnedMetadata): string | undefined =>
  controllerIn(metadata) ??
  gitOpsToolOf(metadata) ??
  withPrefix('the Helm release', metadata.annotations['meta.helm.sh/release-name']) ??
  withPrefix("k3s's add-on manifest", k3sManifestOf(metadata))
