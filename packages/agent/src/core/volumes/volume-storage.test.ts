import { expect, it } from 'vitest'
import { LonghornReplicaSchema } from '../kubernetes/longhorn.ts'
import { PvSchema } from './claims.ts'
import { describeStorage } from './volume-storage.ts'

const replicas = [
  { volumeName: 'v', nodeID: 'one', healthyAt: 'then' },
  { volumeName: 'v', nodeID: 'two', healthyAt: 'then', failedAt: 'later' },
  { volumeName: 'v', nodeID: 'rebuilding' },
  { volumeName: 'other', nodeID: 'three', healthyAt: 'then' },
].map((spec) => LonghornReplicaSchema.parse({ metadata: { namespace: 'longhorn-system' }, spec }))

const pinned = (key: string) => ({
  csi: { driver: 'csi.example.com', volumeHandle: 'v' },
  nodeAffinity: {
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: ['one'] }] }] },
  },
})

it.each([
  ["Longhorn's volume", { csi: { driver: 'driver.longhorn.io', volumeHandle: 'v' } }, ['one', 'two']],
  ["TopoLVM's volume", pinned('topology.topolvm.io/node'), ['one']],
  ["a cloud's disk", pinned('topology.kubernetes.io/zone'), undefined],
  ['an NFS export', { nfs: { server: 'nas', path: '/data' } }, undefined],
])('%s has its data on these Nodes', (_name, spec, nodes) => {
  expect(describeStorage(PvSchema.parse({ metadata: { name: 'pv' }, spec }), replicas).dataNodes).toEqual(
    nodes,
  )
})
