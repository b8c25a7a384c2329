// Compares a snapshot's claims with the cluster's claims and volumes.
import type { NamespaceReport } from '@drover/protocol/volumes'
import { PlacementNodeSchema } from '../../core/kubernetes/placement.ts'
import { findRetainedVolume } from '../../core/namespaces/retained-volume.ts'
import { ownersOf, partOf, type SavedObject } from '../../core/namespaces/saved-object.ts'
import { PvSchema, RESTORE_ANNOTATION, VOLUMES_PATH } from '../../core/volumes/claims.ts'
import type { HostReader } from '../../host/host.ts'
import { listObjects } from '../../host/read/kube-objects.ts'
import { readLive } from './read-live.ts'

export type ComparedClaim = Omit<NamespaceReport['claims'][number], 'getsWorkload'> & {
  /** An interrupted restore has given it its data, but not its owners. */
  readonly lacksOwners: boolean
}

/** `newVolumes` are the PersistentVolumes that the restore creates. */
export const compareClaims = async (
  host: HostReader,
  claims: readonly SavedObject[],
  newVolumes: readonly SavedObject[],
): Promise<readonly ComparedClaim[]> => {
  if (claims.length === 0) return []
  const volumes = [
    ...(await listObjects(host, VOLUMES_PATH, PvSchema)),
    ...newVolumes.map(({ object }) => PvSchema.parse(object)),
  ]
  const nodes = (await listObjects(host, '/api/v1/nodes', PlacementNodeSchema)).map(
    ({ metadata }) => metadata,
  )
  const compared: ComparedClaim[] = []
  for (const claim of claims) {
    const { name, uid } = claim.object.metadata
    const retainedVolume = findRetainedVolume(claim.object, volumes, nodes)
    const current = await readLive(host, claim)
    if (current === null) {
      compared.push({ name, live: 'missing', retainedVolume, lacksOwners: false })
      continue
    }
    const volume = volumes.find(({ metadata }) => metadata.name === partOf(current, 'spec')['volumeName'])
    const hasItsData =
      current.metadata.uid === uid || (volume && volume.metadata.name === retainedVolume?.name)
    const isRestored = volume?.metadata.annotations[RESTORE_ANNOTATION] === 'complete'
    compared.push({
      name,
      live: hasItsData ? 'same' : 'other',
      retainedVolume: hasItsData ? null : retainedVolume,
      lacksOwners: isRestored && ownersOf(current).length === 0 && ownersOf(claim.object).length > 0,
    })
  }
  return compared
}
