// A stand-in for k3s's local-path-provisioner.
import { mkdirSync, rmSync } from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'
import type { ApiClient } from './api-client.ts'
import type { Machines } from './machine.ts'
import type { Claim, Volume } from './objects.ts'

const PROVISIONER = 'rancher.io/local-path'
const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by'

export const LOCAL_PATH_CLASS = {
  metadata: { name: 'local-path', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: PROVISIONER,
  volumeBindingMode: 'WaitForFirstConsumer',
  reclaimPolicy: 'Delete',
} as const

/** Returns the Node that a volume is tied to. */
export const nodeOfVolume = ({ spec }: Volume): string | undefined =>
  spec.nodeAffinity?.required.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0]

/** Returns a volume's folder on its host. */
export const folderOfVolume = ({ spec }: Volume): string => (spec.local ?? spec.hostPath)?.path ?? ''

const provision = async (api: ApiClient, machines: Machines, { metadata, spec }: Claim): Promise<void> => {
  const { namespace = '', name, uid, annotations = {} } = metadata
  const node = annotations['volume.kubernetes.io/selected-node'] ?? ''
  const machine = machines.get(node)
  if (annotations['volume.kubernetes.io/storage-provisioner'] !== PROVISIONER || machine?.isOn !== true)
    return
  const path = `${K3S_LAYOUT.data}/storage/pvc-${uid}_${namespace}_${name}`
  const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [node] }
  mkdirSync(`${machine.root}${path}`, { recursive: true })
  await api.send('POST', '/api/v1/persistentvolumes', {
    metadata: {
      name: `pvc-${uid}`,
      annotations: { [PROVISIONED_BY]: PROVISIONER, 'local.path.provisioner/selected-node': node },
    },
    spec: {
      capacity: spec.resources.requests,
      accessModes: spec.accessModes,
      storageClassName: spec.storageClassName,
      local: { path },
      persistentVolumeReclaimPolicy: 'Delete',
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    },
  })
}

const isToBeDeleted = ({ metadata, spec, status }: Volume): boolean =>
  status.phase === 'Released' &&
  spec.persistentVolumeReclaimPolicy === 'Delete' &&
  metadata.annotations?.[PROVISIONED_BY] === PROVISIONER

/** Creates a volume for each claim that the scheduler has placed, and deletes released ones with their data. */
export const syncVolumes = async (api: ApiClient, machines: Machines): Promise<void> => {
  for (const claim of await api.list<Claim>('/api/v1/persistentvolumeclaims'))
    if (claim.spec.volumeName === undefined) await provision(api, machines, claim)
  for (const volume of (await api.list<Volume>('/api/v1/persistentvolumes')).filter(isToBeDeleted)) {
    const machine = machines.get(nodeOfVolume(volume) ?? '')
    if (machine?.isOn !== true || folderOfVolume(volume) === '') continue
    rmSync(`${machine.root}${folderOfVolume(volume)}`, { recursive: true, force: true })
    await api.send('DELETE', `/api/v1/persistentvolumes/${volume.metadata.name}`)
  }
}
