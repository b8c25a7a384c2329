// Nothing that can start a pod is created before the claims have their data.
import { podSpecFor, ScalableSchema } from '../volumes/claim-workloads.ts'
import {
  API_EXTENSIONS,
  CLUSTER_ROLE_BINDINGS,
  CLUSTER_ROLES,
  CRDS,
  NAMESPACED_RIGHTS,
} from './outside-objects.ts'
import type { SavedObject } from './saved-object.ts'

/** A token Secret is deleted unless its ServiceAccount exists. */
const FIRST_PASS = [
  'namespaces',
  CRDS,
  'priorityclasses.scheduling.k8s.io',
  'runtimeclasses.node.k8s.io',
  'storageclasses.storage.k8s.io',
  'persistentvolumes',
  CLUSTER_ROLES,
  CLUSTER_ROLE_BINDINGS,
  'serviceaccounts',
  'secrets',
  'configmaps',
  ...NAMESPACED_RIGHTS,
  'networkpolicies.networking.k8s.io',
  'services',
  'persistentvolumeclaims',
]
const SCALABLE = ['statefulsets.apps', 'deployments.apps']
const OTHERS = '*'

/**
 * No Job runs, and an operator must find its own. Workloads follow the other kinds, which their pods may
 * need. A new quota refuses objects until it is counted, and a webhook until its pod runs.
 */
const ORDER = [
  ...FIRST_PASS,
  'jobs.batch',
  OTHERS,
  ...SCALABLE,
  'daemonsets.apps',
  'cronjobs.batch',
  'pods',
  'resourcequotas',
  ...API_EXTENSIONS,
]

/** Objects are created in the order of their resources' ranks. */
export const rankOf = (resource: string): number =>
  ORDER.indexOf(ORDER.includes(resource) ? resource : OTHERS)

/** True if the first pass has to look at this resource's objects. */
export const beginsInFirstPass = (resource: string): boolean =>
  FIRST_PASS.includes(resource) || SCALABLE.includes(resource)

/** The first pass also creates the workloads of the claims that have a dump, but without replicas. */
export const roleInFirstPass = (
  saved: SavedObject,
  dumps: readonly string[],
): 'created' | 'held' | 'left' => {
  if (FIRST_PASS.includes(saved.resource.name)) return 'created'
  return claimsUsedBy(saved, dumps).length > 0 ? 'held' : 'left'
}

/** Returns those of the claims that the pods of a Deployment or StatefulSet use. */
export const claimsUsedBy = (
  { resource, object }: SavedObject,
  claims: readonly string[],
): readonly string[] => {
  if (!SCALABLE.includes(resource.name) || claims.length === 0) return []
  const workload = { ...ScalableSchema.parse(object), kind: resource.kind }
  return claims.filter(
    (name) => podSpecFor(workload, { namespace: workload.metadata.namespace, name }) !== undefined,
  )
}
