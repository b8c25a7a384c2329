// Creates one saved object. Each request may be interrupted, so the object is marked until it is finished.
import { errorMessageOf } from '@drover/protocol'
import { isBlankAccount } from '../../core/namespaces/judge-object.ts'
import { toNewObject } from '../../core/namespaces/new-object.ts'
import { finalStatusOf } from '../../core/namespaces/one-time-work.ts'
import {
  type ApiObject,
  isJob,
  ownersOf,
  partOf,
  pathOf,
  type Restoring,
  RESTORING_ANNOTATION,
  restoringOf,
  type SavedObject,
} from '../../core/namespaces/saved-object.ts'
import type { LiveAddresses } from '../../core/namespaces/service-addresses.ts'
import { PvSchema, VOLUMES_PATH } from '../../core/volumes/claims.ts'
import type { HostWriter } from '../../host/host.ts'
import { ApiUnavailableError } from '../../host/kube.ts'
import { apiError, isApiReady, readObject } from '../../host/read/kube-objects.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import { readLive } from './read-live.ts'

type Creation = {
  readonly addresses: LiveAddresses
  /** The workload is created without replicas, and stays unfinished. */
  readonly isHeld?: boolean
}

/** Returns null once the object exists, and otherwise why it doesn't. Throws only if the whole API is down. */
export const createObject = async (
  host: HostWriter,
  saved: SavedObject,
  creation: Creation,
): Promise<string | null> => {
  try {
    const found = await readLive(host, saved)
    if (found?.metadata.deletionTimestamp !== undefined)
      return 'an object of that name is still being deleted'
    if (isCreated(saved, found, creation.isHeld)) return null
    const wanted = toNewObject(saved, creation.addresses).object
    if (found === null) await create(host, saved, markedObjectOf(wanted, creation))
    const live = found ?? (await readLive(host, saved))
    if (live !== null && !isCreated(saved, live, creation.isHeld)) await finish(host, saved, { wanted, live })
    return null
  } catch (error) {
    if (!(error instanceof ApiUnavailableError) || !(await isApiReady(host))) throw error
    return errorMessageOf(error)
  }
}

export const isCreated = (saved: SavedObject, live: ApiObject | null, isHeld = false): boolean =>
  live !== null && (isHeld || restoringOf(live) !== 'created') && !isBlankAccount(saved, live)

const create = async (host: HostWriter, saved: SavedObject, body: object): Promise<void> => {
  const { path, name } = saved.resource
  if (saved.volume !== undefined) await freeVolume(host, saved, saved.volume)
  const response = await host.kube.change({ method: 'POST', path, body })
  if (response === null)
    throw new ApiUnavailableError('its request got no answer in time, as when a webhook hangs')
  // The reason might quote a Secret's data.
  if (response.status >= 300 && response.status !== 409)
    throw apiError('it', name === 'secrets' ? { ...response, body: '' } : response)
}

/** A retained volume binds to no new claim while it has the old one's UID. It stays reserved for that name. */
const freeVolume = async (host: HostWriter, { object }: SavedObject, name: string): Promise<void> => {
  const path = `${VOLUMES_PATH}/${name}` as const
  const volume = await readObject(host, path, PvSchema)
  if (volume === null) throw new ApiUnavailableError(`its volume ${name} doesn't exist`)
  const { claimRef } = volume.spec
  if (claimRef === undefined) return
  if (claimRef.namespace !== object.metadata.namespace || claimRef.name !== object.metadata.name)
    throw new ApiUnavailableError(`${claimRef.namespace}/${claimRef.name} has taken its volume ${name}`)
  await changeObject(host, {
    method: 'PATCH',
    path,
    body: { spec: { claimRef: { uid: null, resourceVersion: null } } },
  })
}

const markedObjectOf = (wanted: ApiObject, { isHeld }: Pick<Creation, 'isHeld'>): object => {
  const { managedFields: _managers, annotations, ...metadata } = wanted.metadata
  const restoring: Restoring = 'created'
  return {
    ...wanted,
    ...(isHeld && { spec: { ...partOf(wanted, 'spec'), replicas: 0 } }),
    metadata: { ...metadata, annotations: { ...annotations, [RESTORING_ANNOTATION]: restoring } },
  }
}

const finish = async (
  host: HostWriter,
  saved: SavedObject,
  { wanted, live }: Readonly<Record<'wanted' | 'live', ApiObject>>,
): Promise<void> => {
  const patch = (body: object, part = ''): Promise<void> =>
    changeObject(host, { method: 'PATCH', path: `${pathOf(saved)}${part}`, body })
  if (isBlankAccount(saved, live)) await patch(markedObjectOf(wanted, {}))
  if (partOf(live, 'spec')['replicas'] === 0)
    await patch({ spec: { replicas: partOf(wanted, 'spec')['replicas'] } })

  // Kubernetes leaves a Job alone once its status says that it has ended. Then it needn't stay suspended.
  const status = isJob(saved) ? finalStatusOf(saved.object) : null
  try {
    if (status !== null) {
      await patch({ status }, '/status')
      await patch({ spec: { suspend: partOf(saved.object, 'spec')['suspend'] ?? false } })
    }
    // A request takes over every field that it changes, and Helm's next upgrade would conflict with Drover. So
    // the managers are set last. One empty entry stands for none.
    const { managedFields = [] } = wanted.metadata
    const restoring: Restoring | null = ownersOf(saved.object).length > 0 ? 'awaiting-owner' : null
    await patch({
      metadata: {
        annotations: { [RESTORING_ANNOTATION]: restoring },
        managedFields: managedFields.length > 0 ? managedFields : [{}],
      },
    })
  } catch (error) {
    // Kubernetes deletes a finished Job at once if its time to live has passed.
    if (status === null || (await readLive(host, saved)) !== null) throw error
  }
}
