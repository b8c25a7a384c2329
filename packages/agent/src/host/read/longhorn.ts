import {
  KubeNodeSchema,
  type LonghornLists,
  LonghornReplicaSchema,
  LonghornVolumeSchema,
} from '../../core/kubernetes/longhorn.ts'
import type { KubeReader } from '../kube.ts'
import { listObjects, nullIfUnavailable } from './kube-objects.ts'

/** Where Longhorn's objects are in the Kubernetes API. */
export const LONGHORN_API = '/apis/longhorn.io/v1beta2'

export const listLonghornObjects = async (kube: KubeReader): Promise<LonghornLists> => {
  const replicas = await listObjects({ kube }, `${LONGHORN_API}/replicas`, LonghornReplicaSchema)
  const volumes = await listObjects({ kube }, `${LONGHORN_API}/volumes`, LonghornVolumeSchema)
  if (replicas.length === 0) return { replicas, volumes, nodes: [] }
  return { replicas, volumes, nodes: await listObjects({ kube }, '/api/v1/nodes', KubeNodeSchema) }
}

/**
 * Reads Longhorn's objects on a server. The lists are empty if Longhorn isn't installed. Returns null if the
 * API doesn't respond.
 */
export const readLonghornObjects = (kube: KubeReader): Promise<LonghornLists | null> =>
  listLonghornObjects(kube).catch(nullIfUnavailable)
