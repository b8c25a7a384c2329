import { expect, it } from 'vitest'
import { describeClaim, PvcSchema, PvSchema, WritingPodSchema } from './claims.ts'

const nodes = ['one', 'two'].map((name) => ({
  name,
  labels: { 'kubernetes.io/hostname': `${name}.lan`, 'openebs.io/nodeid': `id-${name}` },
}))
const pvc = PvcSchema.parse({ metadata: { namespace: 'shop', name: 'data' }, spec: {} })
const podOn = (nodeName: string) =>
  WritingPodSchema.parse({
    metadata: { namespace: 'shop', name: nodeName },
    spec: { nodeName, volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
  })
const pinned = (key: string, values: readonly string[], field = 'matchExpressions') => ({
  local: { path: '/mnt/data' },
  nodeAffinity: { required: { nodeSelectorTerms: [{ [field]: [{ key, operator: 'In', values }] }] } },
})
const hostPath = { hostPath: { path: '/mnt/data' } }

it.each([
  ['a hostname label', pinned('kubernetes.io/hostname', ['two.lan']), [], 'two'],
  ["a provisioner's label", pinned('openebs.io/nodeid', ['id-one']), [], 'one'],
  ["a Node's name", pinned('metadata.name', ['two'], 'matchFields'), [], 'two'],
  ['a Node that has left', pinned('kubernetes.io/hostname', ['gone']), [], 'gone'],
  ['two Nodes', pinned('kubernetes.io/hostname', ['one.lan', 'two.lan']), [], undefined],
  ['a hostPath with pods on one Node', hostPath, ['two'], 'two'],
  ['a hostPath with pods on two Nodes', hostPath, ['one', 'two'], undefined],
  ['a block device', { ...pinned('openebs.io/nodeid', ['id-one']), volumeMode: 'Block' }, [], undefined],
  ['NFS', { nfs: { server: 'nas', path: '/data' } }, ['one'], undefined],
])('a volume with %s is a folder on the Node it belongs to, or on none', (...row) => {
  const [, spec, pods, node] = row
  const pv = PvSchema.parse({ metadata: { name: 'pv' }, spec })
  expect(describeClaim(pvc, pv, { nodes, pods: pods.map(podOn) }).volume?.local?.node).toBe(node)
})

const longhorn = { csi: { driver: 'driver.longhorn.io' }, accessModes: ['ReadWriteOnce'] }

it.each([
  ['a CSI volume', longhorn, false],
  ['a ReadWriteMany volume', { ...longhorn, accessModes: ['ReadWriteMany'] }, true],
  ["an NFS driver's volume", { ...longhorn, csi: { driver: 'nfs.csi.k8s.io' } }, true],
  ['an NFS volume', { nfs: { server: 'nas', path: '/data' } }, true],
  ['a CSI block device', { ...longhorn, volumeMode: 'Block' }, undefined],
])('%s is reported as a mount if it has a file system', (_name, spec, isShared) => {
  const pv = PvSchema.parse({ metadata: { name: 'pv' }, spec })
  expect(describeClaim(pvc, pv, { nodes, pods: [] }).volume?.mount?.isShared).toBe(isShared)
})

it("a claim's writers are the pods that mount it writable", () => {
  const podOf = (uid: string, mount: object, source: object = {}) =>
    WritingPodSchema.parse({
      metadata: { namespace: 'shop', name: uid, uid },
      spec: {
        containers: [{ volumeMounts: [{ name: 'own', ...mount }] }],
        volumes: [{ name: 'own', persistentVolumeClaim: { claimName: 'data', ...source } }],
      },
    })
  const pods = [podOf('a', {}), podOf('b', { readOnly: true }), podOf('c', {}, { readOnly: true })]
  expect(describeClaim(pvc, undefined, { nodes, pods }).writers).toEqual(['a'])
})
