// A volume with the policy Retain outlives its claim, and has newer data than any backup of it.
import type { RetainedVolume } from '@drover/protocol/volumes'
import { nodeOfVolume, type Pv, RESTORE_ANNOTATION } from '../volumes/claims.ts'
import type { PlacementNode } from '../kubernetes/placement.ts'
import { type ApiObject, partOf } from './saved-object.ts'

/**
 * Returns the volume that a saved claim had last, if no other claim has taken it. A move or a restore since
 * the snapshot has given the claim a newer one, and has retained the one before.
 */
export const findRetainedVolume = (
  claim: ApiObject,
  volumes: readonly Pv[],
  nodes: readonly PlacementNode['metadata'][],
): RetainedVolume | null => {
  const { namespace, name } = claim.metadata
  const [last] = volumes
    .filter(({ metadata, spec: { claimRef } }) => {
      const isSaved = metadata.name === partOf(claim, 'spec')['volumeName']
      if (claimRef === undefined) return isSaved
      const isSuccessor = metadata.annotations[RESTORE_ANNOTATION] === 'complete'
      return claimRef.namespace === namespace && claimRef.name === name && (isSaved || isSuccessor)
    })
    .toSorted((a, b) => createdAtOf(b) - createdAtOf(a))
  if (last === undefined || last.metadata.deletionTimestamp !== undefined) return null
  const { persistentVolumeReclaimPolicy: policy, claimRef, local, hostPath } = last.spec
  if (policy !== 'Retain' && claimRef?.uid !== undefined) return null
  const path = (local ?? hostPath)?.path
  return {
    name: last.metadata.name,
    createdAt: createdAtOf(last),
    folder: path === undefined ? null : { node: nodeOfVolume(last, { pods: [], nodes }) ?? null, path },
  }
}

const createdAtOf = ({ metadata }: Pv): number => Date.parse(metadata.creationTimestamp) || 0
