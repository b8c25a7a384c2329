import { execFile } from 'node:child_process'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startWorkloads } from '../../../packages/cli/src/site/rehearsal.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import type { Pod } from '../../kit/kubernetes/objects.ts'
import { hasKubernetes, pathOfProgram } from '../../kit/kubernetes/programs.ts'
import { until } from '../../kit/kubernetes/until.ts'

const NFS = { nfs: { server: 'nas.invalid', path: '/shop' } }
const ISCSI = { iscsi: { targetPortal: 'nas.invalid', iqn: 'iqn.2020-01.invalid.nas:db', lun: 0 } }
const CSI = { csi: { driver: 'new.example', volumeHandle: 'real' } }
const ACCESS = { accessModes: ['ReadWriteOnce'] }

const object = (kind: string, name: string, rest: object) => ({
  apiVersion: ['StorageClass', 'VolumeAttachment'].includes(kind) ? 'storage.k8s.io/v1' : 'v1',
  kind,
  metadata: { name },
  ...rest,
})
const volume = (name: string, source: object) =>
  object('PersistentVolume', name, { spec: { ...ACCESS, ...source, capacity: { storage: '1Gi' } } })
const claim = (name: string, spec: object) =>
  object('PersistentVolumeClaim', name, {
    spec: { ...ACCESS, ...spec, resources: { requests: { storage: '1Gi' } } },
  })
const podSpec = (source: object, more = {}) => ({
  ...more,
  containers: [{ name: 'app', image: 'app' }],
  volumes: [
    { name: 'scratch', emptyDir: {} },
    { name: 'data', ...source },
  ],
})
const podOf = (name: string, more = {}) =>
  object('Pod', name, { spec: podSpec({ persistentVolumeClaim: { claimName: name } }, more) })
const withVolume = (name: string, source: object, more = {}) => [
  volume(name, source),
  claim(name, { volumeName: name, storageClassName: '' }),
  podOf(name, more),
]

const NAS_CLASS = object('StorageClass', 'nas', { provisioner: 'new.example' })
const SNAPSHOT = [
  ...withVolume('nfs', NFS),
  ...withVolume('iscsi', ISCSI, { nodeName: 'spare' }),
  ...withVolume('csi', CSI),
  ...withVolume('folder', { hostPath: { path: '/srv/folder' } }),
  NAS_CLASS,
  claim('unprovisioned', { storageClassName: 'nas' }),
  claim('local', { storageClassName: 'local-path' }),
  podOf('local'),
  object('Pod', 'inline', { spec: podSpec(NFS, { nodeName: 'spare' }) }),
  {
    ...object('VolumeAttachment', 'csi', {
      spec: { attacher: 'new.example', nodeName: 'real', source: { persistentVolumeName: 'csi' } },
    }),
    metadata: { name: 'csi', finalizers: ['external-attacher/new-example'] },
  },
]

describe.runIf(hasKubernetes("a rehearsal's volumes"))("a rehearsal's volumes", () => {
  let cluster: TestCluster
  const started: string[] = []
  let printed = ''

  /** Runs the command up to the change of the spec that turns the scheduler on. */
  const rehearse = async (): Promise<void> => {
    const k3s = `k3s() { shift; ${pathOfProgram('kubectl')} --kubeconfig ${cluster.kubeconfig} "$@"; }\n`
    const run = (script: string) =>
      new Promise((resolve) => {
        const child = execFile('sh', ['-c', k3s + script], (_, stdout, stderr) =>
          resolve({ code: child.exitCode, stdout, stderr }),
        )
      })
    const client = (): never => {
      throw new Error('the scheduler is turned on')
    }
    const io = { out: (text: string) => void (printed += text), client }
    const args = [{}, { root: { run } }, { io, cluster: {} }] as unknown as Parameters<typeof startWorkloads>
    await expect(startWorkloads(...args)).rejects.toThrow('the scheduler is turned on')
  }

  // Without a Node no pod starts, as in a copy whose scheduler is off.
  beforeAll(async () => {
    cluster = await startCluster([])
    cluster.hooks.start = ({ metadata }) => void started.push(metadata.name)
    await cluster.apply(SNAPSHOT)
    await cluster.kubectl('wait --for=jsonpath={.status.phase}=Bound --timeout=3m pvc/nfs pvc/iscsi pvc/csi')
    await rehearse()
    await cluster.addNode('spare')
  })
  afterAll(() => cluster.stop())

  it('only the pods with local volumes start, even if another is bound to the Node', async () => {
    await until('the local pods start', () => ['folder', 'local'].every((name) => started.includes(name)))
    expect(started.toSorted()).toEqual(['folder', 'local'])
    const pods = await cluster.list<Pod>('/api/v1/pods')
    expect(pods.map(({ metadata }) => metadata.name)).toEqual(['csi', 'folder', 'iscsi', 'local', 'nfs'])
  })

  it('no driver finds a class to provision from, or a volume to detach', async () => {
    expect(await cluster.kubectl('get storageclasses,volumeattachments -o name')).toBe(
      'storageclass.storage.k8s.io/local-path\n',
    )
  })

  it.each([
    ['PersistentVolume', volume('new', CSI)],
    ['StorageClass', NAS_CLASS],
    ['pod', object('Pod', 'new', { spec: podSpec({ csi: { driver: 'new.example' } }) })],
  ])('a new %s with network storage is refused', async (_, created) => {
    await expect(cluster.apply([created])).rejects.toThrow('a rehearsal uses no network storage')
  })

  it('the output names what stays Pending, also when the command is repeated', async () => {
    const claims = 'stay Pending: default/csi, default/iscsi, default/nfs, default/unprovisioned\n'
    expect(printed).toContain(claims)
    expect(printed).toContain("doesn't start them: default/inline\n")
    printed = ''
    await rehearse()
    expect(printed).toContain(claims)
  })
})
