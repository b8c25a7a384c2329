import { mkdirSync, writeFileSync } from 'node:fs'
import { ClusterNameSchema, manifestPath, MANIFESTS_DIR, textDigest } from '@drover/protocol'
import { updateHostState } from '../../kit/fake-host/host-state.ts'

const cluster = ClusterNameSchema.parse('home')
const CHANGED = '# changed\n'

/** Typical parameters of the steps for Helm charts. */
export const CHART_STEP_PARAMS = {
  'volume.keep': { cluster, name: 'web', manifest: textDigest(CHANGED), discarded: [] },
  'chart.restart': { cluster, name: 'web', job: 'failed-job' },
  'chart.rollback': { cluster, name: 'web', sha256: textDigest(CHANGED), why: 'ImagePullBackOff' },
}

export const CHART_STEP_SETUP = {
  'volume.keep': (root: string): void =>
    updateHostState(root, ({ objects }) => {
      const fromFile = {
        'objectset.rio.cattle.io/owner-gvk': 'k3s.cattle.io/v1, Kind=Addon',
        'objectset.rio.cattle.io/owner-name': 'drover-web',
      }
      objects['/apis/helm.cattle.io/v1/helmcharts/drover-web'] = {
        metadata: { name: 'drover-web', namespace: 'kube-system', annotations: fromFile },
        spec: { targetNamespace: 'shop' },
      }
      const annotations = {
        'meta.helm.sh/release-name': 'drover-web',
        'meta.helm.sh/release-namespace': 'shop',
      }
      const claim = {
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'data', namespace: 'shop', annotations },
        spec: { volumeName: 'pvc-1' },
      }
      // The fake API lists objects by the start of their paths.
      objects['/api/v1/persistentvolumeclaims/data'] = claim
      objects['/api/v1/namespaces/shop/persistentvolumeclaims/data'] = claim
    }),
  'chart.restart': (root: string): void =>
    updateHostState(root, ({ objects }) => {
      const metadata = { name: 'helm-install-drover-web', uid: 'failed-job' }
      objects[`/apis/batch/v1/namespaces/kube-system/jobs/${metadata.name}`] = { metadata }
    }),
  'chart.rollback': (root: string): void => {
    const copies = `${root}${MANIFESTS_DIR}/../drover-rollback/web`
    for (const folder of [`${root}${MANIFESTS_DIR}`, copies]) mkdirSync(folder, { recursive: true })
    writeFileSync(`${root}${manifestPath('web')}`, CHANGED)
    writeFileSync(`${copies}/manifest`, '# working\n')
  },
}
