// An owner gets a new UID when it is created again, so its objects can name it only afterwards.
import { ownerPathOf } from '../../core/namespaces/ownership.ts'
import {
  ApiObjectSchema,
  controllerOf,
  type OwnerReference,
  ownersOf,
  pathOf,
  type Resource,
  RESTORING_ANNOTATION,
  restoringOf,
  type SavedObject,
} from '../../core/namespaces/saved-object.ts'
import type { HostWriter } from '../../host/host.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { readLive } from './read-live.ts'

export type Tying = {
  readonly resources: readonly Resource[]
  /** False while the owner at this path may still adopt its objects by itself. */
  readonly isSettled: (path: string, owner: OwnerReference) => boolean
  /** Ties the object to those owners that exist, and waits for no others. */
  readonly isLastChance: boolean
  /** This restore has created the object in another step, which sets no mark. */
  readonly isUnmarked: boolean
}

/** Returns true once nothing is left to do for the object. */
export const tieToOwners = async (host: HostWriter, saved: SavedObject, tying: Tying): Promise<boolean> => {
  const live = await readLive(host, saved)
  if (live === null || (restoringOf(live) === undefined && !tying.isUnmarked)) return true
  const references = [...ownersOf(live)]
  let isWaiting = false
  for (const reference of ownersOf(saved.object)) {
    const { kind, name, controller } = reference
    const isTied = references.some((one) => one.kind === kind && one.name === name)
    const path = ownerPathOf(tying.resources, reference)
    if (isTied || path === undefined || (controller && controllerOf(live) !== undefined)) continue
    const owner = await readObject(host, path, ApiObjectSchema)
    // Kubernetes would delete the object with an owner that is being deleted.
    const uid = owner?.metadata.deletionTimestamp === undefined ? owner?.metadata.uid : undefined
    if (uid !== undefined && (tying.isSettled(path, reference) || tying.isLastChance))
      references.push({ ...reference, uid })
    else isWaiting = true
  }
  if (isWaiting && !tying.isLastChance) return false
  // The version makes the request fail if the owner has just adopted the object.
  const { resourceVersion } = live.metadata
  const metadata = {
    resourceVersion,
    ownerReferences: references,
    annotations: { [RESTORING_ANNOTATION]: null },
  }
  const response = await host.kube.change({ method: 'PATCH', path: pathOf(saved), body: { metadata } })
  return response?.status === 200
}
