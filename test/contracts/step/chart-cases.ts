import { mkdirSync, writeFileSync } from 'node:fs'
import { ClusterNameSchema, manifestPath, MANIFESTS_DIR, textDigest } from '@drover/protocol'
import { updateHostState } from '../../kit/fake-host/host-state.ts'

const cluster = ClusterNameSchema.parse('home')
const CHANGED = '# changed\n'

/** Typical parameters of the steps for Helm charts. */
export const CHART_STEP_PARAMS = {
  'chart.restart': { cluster, name: 'web', job: 'failed-job' },
  'chart.rollback': { cluster, name: 'web', sha256: textDigest(CHANGED), why: 'ImagePullBackOff' },
}

export const CHART_STEP_SETUP = {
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
