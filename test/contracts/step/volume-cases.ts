import { mkdirSync, writeFileSync } from 'node:fs'
import { STEPS, textDigest } from '@drover/protocol'
import { updateHostState } from '../../kit/fake-host/host-state.ts'

const PROGRAM = 'restic'
const restic = textDigest(PROGRAM)

export const STORAGE = '/var/lib/rancher/k3s/storage'
export const VOLUME_FOLDER = `${STORAGE}/pvc-1_shop_data`

export const PATHS = {
  claim: '/api/v1/namespaces/shop/persistentvolumeclaims/data',
  oldVolume: '/api/v1/persistentvolumes/pvc-1',
  newVolume: '/api/v1/persistentvolumes/pvc-2',
  pod: '/api/v1/namespaces/shop/pods/db-0',
  workload: '/apis/apps/v1/namespaces/shop/statefulsets/db',
} as const

/** Typical parameters of the steps for volumes. */
export const VOLUME_STEP_PARAMS = {
  'volume.backup': { ...STEPS['volume.backup'].example, restic },
  'volume.restore-file': { ...STEPS['volume.restore-file'].example, restic },
  'volume.drill': { ...STEPS['volume.drill'].example, restic },
  'volume.copy': STEPS['volume.copy'].example,
  'volume.restore': { ...STEPS['volume.restore'].example, restic },
  'volume.bind': STEPS['volume.bind'].example,
  'volume.load': {
    ...STEPS['volume.load'].example,
    restic,
    isolated: { template: STEPS['volume.bind'].example.claim, storage: STORAGE, node: 'two' },
  },
  'volume.rebind': STEPS['volume.rebind'].example,
  'volume.mount': { ...STEPS['volume.mount'].example, exists: true },
  'volume.unmount': STEPS['volume.unmount'].example,
  'workload.stop': STEPS['workload.stop'].example,
  'workload.start': {},
}

const installRestic = (root: string): void => {
  for (const folder of ['/var/lib/drover/restic', VOLUME_FOLDER])
    mkdirSync(root + folder, { recursive: true })
  writeFileSync(`${root}/var/lib/drover/restic/restic`, PROGRAM)
}

const named = (name: string, more: object = {}) => ({ metadata: { namespace: 'shop', name, ...more } })

export const READY_POD = {
  ...named('db-0', { ownerReferences: [{ kind: 'StatefulSet', name: 'db', controller: true }] }),
  spec: {
    nodeName: 'two',
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    containers: [{ name: 'sidecar' }, { name: 'db', volumeMounts: [{ name: 'data' }] }],
  },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
}

/** A StatefulSet with two replicas, whose ready pod mounts the claim. */
const WORKLOAD = {
  [PATHS.claim]: { ...named('data'), spec: { volumeName: 'pvc-1' } },
  [PATHS.oldVolume]: { ...named('pvc-1'), spec: { persistentVolumeReclaimPolicy: 'Delete' } },
  [PATHS.workload]: { ...named('db'), spec: { replicas: 2 } },
  [PATHS.pod]: READY_POD,
}

const withWorkload =
  (more: Readonly<Record<string, object>> = {}) =>
  (root: string): void => {
    installRestic(root)
    updateHostState(root, ({ objects }) => void Object.assign(objects, WORKLOAD, more))
  }

export const VOLUME_STEP_SETUP = {
  'volume.backup': withWorkload(),
  'volume.restore-file': installRestic,
  'volume.drill': installRestic,
  'volume.restore': installRestic,
  'volume.bind': withWorkload(),
  'volume.load': withWorkload(),
  'volume.rebind': withWorkload(),
  'volume.mount': withWorkload(),
  'volume.unmount': withWorkload({ '/api/v1/namespaces/shop/pods/data-partial-pvc-2-mount': READY_POD }),
  'workload.stop': withWorkload(),
  'workload.start': withWorkload({
    [PATHS.workload]: {
      ...named('db', { labels: { 'drover.io/stopped-replicas': '2' } }),
      spec: { replicas: 0 },
    },
  }),
}
