// Turns an object from a snapshot into one that can be created again.
import * as z from 'zod'
import { ClaimManifestSchema, volumeNameManagerOf } from '../volumes/claim-manifest.ts'
import { type ApiObject, partOf, type SavedObject } from './saved-object.ts'

type Fields = Readonly<Record<string, unknown>>

const ServiceSpecSchema = z.looseObject({
  clusterIPs: z.array(z.string()).default([]),
  ports: z.array(z.looseObject({ nodePort: z.number().optional() })).default([]),
  healthCheckNodePort: z.number().optional(),
})

/** What the cluster has now. */
export type Surroundings = {
  readonly addresses: ReadonlySet<unknown>
  /** The PersistentVolumes that have outlived their claims. */
  readonly retainedVolumes: ReadonlySet<unknown>
}

const omit = <T>(fields: Readonly<Record<string, T>>, names: RegExp): Record<string, T> =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.test(name)))

export const isTokenSecret = ({ type }: ApiObject): boolean => type === 'kubernetes.io/service-account-token'

/** Returns a Service's cluster IPs and node ports. */
export const addressesOf = (service: ApiObject): readonly unknown[] => {
  const { clusterIPs, ports, healthCheckNodePort } = ServiceSpecSchema.parse(service['spec'])
  return [...clusterIPs, ...ports.map(({ nodePort }) => nodePort), healthCheckNodePort].filter(
    (address) => address !== undefined && address !== 'None',
  )
}

export const takenAddressesOf = (
  { resource, object }: SavedObject,
  taken: ReadonlySet<unknown>,
): readonly unknown[] =>
  resource.name === 'services' ? addressesOf(object).filter((address) => taken.has(address)) : []

/** A router or a client may have a Service's address, so it keeps each one that is still free. */
const serviceSpecOf = ({ spec }: ApiObject, { addresses }: Surroundings): Fields => {
  const { clusterIPs, ports, healthCheckNodePort, ...rest } = ServiceSpecSchema.parse(spec)
  const ifFree = (port: number | undefined): number | undefined => (addresses.has(port) ? undefined : port)
  return {
    ...rest,
    ...(clusterIPs.some((ip) => addresses.has(ip)) ? { clusterIP: undefined } : { clusterIPs }),
    ports: ports.map((port) => ({ ...port, nodePort: ifFree(port.nodePort) })),
    healthCheckNodePort: ifFree(healthCheckNodePort),
  }
}

const claimSpecOf = (claim: ApiObject, { retainedVolumes }: Surroundings): Fields => {
  const { volumeName, ...spec } = partOf(claim, 'spec')
  const isPinned = volumeNameManagerOf(ClaimManifestSchema.parse(claim)) !== null
  return isPinned || retainedVolumes.has(volumeName) ? { ...spec, volumeName } : spec
}

const JOB_UID_LABEL = /^(?:batch\.kubernetes\.io\/)?controller-uid$/
const JobSpecSchema = z.looseObject({
  template: z.looseObject({
    metadata: z.looseObject({ labels: z.record(z.string(), z.string()).default({}) }).prefault({}),
  }),
})

/** Kubernetes has put the old Job's UID into its selector and its pods' labels. */
const jobSpecOf = (job: ApiObject): Fields => {
  const { template, ...spec } = JobSpecSchema.parse(job['spec'])
  if (spec['manualSelector'] === true) return partOf(job, 'spec')
  const metadata = { ...template.metadata, labels: omit(template.metadata.labels, JOB_UID_LABEL) }
  return { ...spec, selector: undefined, template: { ...template, metadata } }
}

/** The scheduler's choice of a Node has no field manager. */
const podSpecOf = (pod: ApiObject): Fields => {
  const isPinned = JSON.stringify(pod.metadata.managedFields ?? []).includes('"f:nodeName"')
  return omit(partOf(pod, 'spec'), isPinned ? /^ephemeralContainers$/ : /^(?:ephemeralContainers|nodeName)$/)
}

const SPECS: Readonly<Record<string, (object: ApiObject, surroundings: Surroundings) => Fields>> = {
  services: serviceSpecOf,
  persistentvolumeclaims: claimSpecOf,
  'jobs.batch': jobSpecOf,
  pods: podSpecOf,
}

const SERVER_ANNOTATION =
  /^(?:pv\.kubernetes\.io\/|volume\.(?:beta\.)?kubernetes\.io\/(?:selected-node|storage-provisioner)$|kubernetes\.io\/service-account\.uid$|deployment\.kubernetes\.io\/revision$)/

/**
 * Drops what the server has set. The owners go too, because Kubernetes would delete an object whose owners'
 * UIDs don't exist. A token Secret without data gets a new token.
 */
export const toNewObject = ({ resource, object }: SavedObject, surroundings: Surroundings): SavedObject => {
  const { name, labels, annotations, finalizers, managedFields = [] } = object.metadata
  const spec = SPECS[resource.name]?.(object, surroundings)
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
        finalizers,
        managedFields: managedFields.filter(({ subresource }) => subresource !== 'status'),
      },
    },
  }
}
