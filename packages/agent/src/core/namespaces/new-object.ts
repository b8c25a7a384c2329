// Turns an object from a snapshot into one that can be created again.
import * as z from 'zod'
import { ClaimManifestSchema, volumeNameManagerOf } from '../volumes/claim-manifest.ts'
import { STOPPED_LABEL } from '../volumes/claims.ts'
import { type Fields, isTokenSecret, partOf, RESTORING_ANNOTATION, type SavedObject } from './saved-object.ts'
import { type LiveAddresses, serviceSpecOf } from './service-addresses.ts'

const SERVER_ANNOTATION =
  /^(?:pv\.kubernetes\.io\/|volume\.(?:beta\.)?kubernetes\.io\/(?:selected-node|storage-provisioner)$|kubernetes\.io\/service-account\.uid$|deployment\.kubernetes\.io\/revision$)/
const JOB_UID_LABEL = /^(?:batch\.kubernetes\.io\/)?controller-uid$/
/** Kubernetes adds these again where it needs them. One for a VolumeSnapshot that is gone would stay for ever. */
const SERVER_FINALIZER = /(?:^|\.)kubernetes\.io\//

/**
 * Drops what the server has set. The owners go too, because Kubernetes would delete an object whose owners'
 * UIDs don't exist. A token Secret without data gets a new token.
 */
export const toNewObject = (saved: SavedObject, live: LiveAddresses): SavedObject => {
  const { resource, object } = saved
  const { name, finalizers, managedFields = [] } = object.metadata
  const { [STOPPED_LABEL]: _stopped, ...labels } = object.metadata.labels
  const { [RESTORING_ANNOTATION]: _restoring, ...annotations } = object.metadata.annotations
  const spec = SPECS[resource.name]?.(saved, live)
  return {
    resource,
    object: {
      ...omit(object, isTokenSecret(object) ? /^data$/ : /^status$/),
      ...(spec && { spec }),
      apiVersion: resource.apiVersion,
      kind: resource.kind,
      metadata: {
        name,
        labels: omit(labels, JOB_UID_LABEL),
        annotations: omit(annotations, SERVER_ANNOTATION),
        finalizers: finalizers?.filter((finalizer) => !SERVER_FINALIZER.test(finalizer)),
        managedFields: managedFields.filter(({ subresource }) => subresource !== 'status'),
      },
    },
  }
}

/**
 * A claim would wait for ever for a source or a volume that is gone. But without a storage class, only the
 * volume that its manifest names can serve it.
 */
const claimSpecOf = ({ object, volume }: SavedObject): Fields => {
  const { volumeName, ...spec } = omit(partOf(object, 'spec'), /^dataSource(?:Ref)?$/)
  const manifest = ClaimManifestSchema.parse(object)
  const needsItsVolume = manifest.spec.storageClassName === '' && volumeNameManagerOf(manifest) !== null
  return { ...spec, volumeName: volume ?? (needsItsVolume ? volumeName : undefined) }
}

/** The volume stays reserved for a claim of that name. */
const volumeSpecOf = ({ object }: SavedObject): Fields => {
  const spec = partOf(object, 'spec')
  return { ...spec, claimRef: omit(partOf(spec, 'claimRef'), /^(?:uid|resourceVersion)$/) }
}

const JobSpecSchema = z.looseObject({
  template: z.looseObject({
    metadata: z.looseObject({ labels: z.record(z.string(), z.string()).default({}) }).prefault({}),
  }),
})

/**
 * Every Job is created suspended. Kubernetes has put the old one's UID into its selector and its pods'
 * labels.
 */
const jobSpecOf = ({ object }: SavedObject): Fields => {
  const { template, ...spec } = JobSpecSchema.parse(object['spec'])
  if (spec['manualSelector'] === true) return { ...partOf(object, 'spec'), suspend: true }
  const metadata = { ...template.metadata, labels: omit(template.metadata.labels, JOB_UID_LABEL) }
  return { ...spec, suspend: true, selector: undefined, template: { ...template, metadata } }
}

/** The scheduler's choice of a Node has no field manager. */
const podSpecOf = ({ object }: SavedObject): Fields => {
  const isPinned = JSON.stringify(object.metadata.managedFields ?? []).includes('"f:nodeName"')
  return omit(
    partOf(object, 'spec'),
    isPinned ? /^ephemeralContainers$/ : /^(?:ephemeralContainers|nodeName)$/,
  )
}

/** The snapshot may have been taken while a backup or a move had stopped the workload. */
const scalableSpecOf = ({ object }: SavedObject): Fields => {
  const stopped = object.metadata.labels[STOPPED_LABEL]
  return { ...partOf(object, 'spec'), ...(stopped !== undefined && { replicas: Number(stopped) }) }
}

const SPECS: Readonly<Record<string, (saved: SavedObject, live: LiveAddresses) => Fields>> = {
  services: ({ object }, live) => serviceSpecOf(object, live),
  persistentvolumeclaims: claimSpecOf,
  persistentvolumes: volumeSpecOf,
  'jobs.batch': jobSpecOf,
  pods: podSpecOf,
  'deployments.apps': scalableSpecOf,
  'statefulsets.apps': scalableSpecOf,
}

const omit = <T>(fields: Readonly<Record<string, T>>, names: RegExp): Record<string, T> =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.test(name)))
