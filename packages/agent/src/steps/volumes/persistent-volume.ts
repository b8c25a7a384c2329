// The PersistentVolume that a restore or a move has filled.
import { DroverError } from '@drover/protocol'
import { type ClaimBinding, LOAD_LABEL } from '@drover/protocol/volumes'
import * as z from 'zod'
import { ConditionsSchema, MetadataSchema } from '../../core/kubernetes/workload.ts'
import { type ClaimManifest, storageClassOf } from '../../core/volumes/claim-manifest.ts'
import { HOSTNAME_LABEL, PROVISIONER, type Pv, PvSchema, VOLUMES_PATH } from '../../core/volumes/claims.ts'
import { VolumeSourceSchema } from '../../core/volumes/volume-storage.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { listObjects, readObject } from '../../host/read/kube-objects.ts'
import { changeObject } from '../kubernetes/admin-api.ts'

const NodeSchema = z.object({
  metadata: MetadataSchema,
  status: z.object({ conditions: ConditionsSchema }).prefault({}),
})

export const readNode = (host: HostReader, name: string) =>
  readObject(host, `/api/v1/nodes/${name}`, NodeSchema)

export const readVolume = (host: HostReader, name: string): Promise<Pv | null> =>
  readObject(host, `${VOLUMES_PATH}/${name}`, PvSchema)

/** Returns the real name of a restore's new volume, which a provisioner may have chosen. */
export const newVolumeNameOf = async (
  host: HostReader,
  { volume, provisioned }: { readonly volume: string; readonly provisioned?: true | undefined },
): Promise<string> => {
  if (provisioned === undefined) return volume
  const selector = encodeURIComponent(`${LOAD_LABEL}=${volume}`)
  const [pv] = await listObjects(host, `${VOLUMES_PATH}?labelSelector=${selector}`, PvSchema)
  if (pv === undefined)
    throw new DroverError('volume.workload', 'the new volume was deleted: start a new restore')
  return pv.metadata.name
}

export const patchVolume = (host: HostWriter, name: string, body: object): Promise<void> =>
  changeObject(host, { method: 'PATCH', path: `${VOLUMES_PATH}/${name}`, body })

export type NewVolume = Pick<ClaimBinding, 'claim' | 'volume' | 'node' | 'path' | 'source'> & {
  readonly reclaimPolicy: string
  readonly annotations: Readonly<Record<string, string>>
}

/** The fields in which a volume must match its claim. */
export const volumeSpecFor = (manifest: ClaimManifest): object => ({
  capacity: { storage: manifest.spec.resources.requests.storage },
  accessModes: manifest.spec.accessModes,
  storageClassName: storageClassOf(manifest),
})

/**
 * Creates the PersistentVolume and reserves it for the claim's name. The claim then binds to this volume even
 * if a StatefulSet creates the claim before Drover does.
 */
export const createVolume = async (
  host: HostWriter,
  { claim: { namespace, name }, volume, reclaimPolicy, annotations, ...place }: NewVolume,
  manifest: ClaimManifest,
): Promise<void> => {
  const source = await sourceOf(host, place)
  const metadata = { name: volume, annotations: { ...source.annotations, ...annotations } }
  const spec = {
    ...volumeSpecFor(manifest),
    persistentVolumeReclaimPolicy: reclaimPolicy,
    ...source.spec,
    claimRef: { namespace, name },
  }
  await changeObject(host, { method: 'POST', path: VOLUMES_PATH, body: { metadata, spec } })
}

const sourceOf = async (
  host: HostReader,
  { node = '', path, source }: Pick<NewVolume, 'node' | 'path' | 'source'>,
): Promise<{ readonly annotations: Readonly<Record<string, string>>; readonly spec: object }> => {
  if (source !== undefined) return VolumeSourceSchema.parse(JSON.parse(source))
  const hostname = (await readNode(host, node))?.metadata.labels[HOSTNAME_LABEL] ?? node
  const matchExpressions = [{ key: HOSTNAME_LABEL, operator: 'In', values: [hostname] }]
  return {
    annotations: { ...PROVISIONER, 'local.path.provisioner/selected-node': node },
    spec: { local: { path }, nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } },
  }
}
