import { openCluster, podOf } from '@drover/test/kit/resident/failover-cluster.ts'
import { expect, it } from 'vitest'
import { inspectDisplacedPods } from './displaced-pods.ts'

it('a reserve displaces the newest pods whose requests no longer fit', async () => {
  const { objects, edit, host } = openCluster()
  edit('/api/v1/nodes/three', { status: { allocatable: { memory: '2Gi' } } })
  for (const [name, year, memory] of [
    ['new', '2026', '600Mi'],
    ['old', '2025', '600Mi'],
    ['small', '2027', '64Mi'],
  ]) {
    const path = `/api/v1/namespaces/shop/pods/${name}`
    objects[path] = podOf(name)
    edit(path, {
      metadata: { creationTimestamp: year },
      spec: { containers: [{ resources: { requests: { memory } } }] },
    })
  }
  expect(await inspectDisplacedPods(host, { nodes: [{ name: 'three', lessMb: 1124 }] })).toEqual({
    items: [{ pod: 'shop/new', node: 'three' }],
  })
})

it('a reserve displaces a pod without requests that uses more than is left', async () => {
  const { objects, edit, host } = openCluster()
  edit('/api/v1/nodes/three', { status: { allocatable: { memory: '2Gi' } } })
  objects['/api/v1/namespaces/shop/pods/big'] = podOf('big')
  objects['/api/v1/nodes/three/proxy/stats/summary?only_cpu_and_memory=true'] = {
    pods: [{ podRef: { namespace: 'shop', name: 'big' }, memory: { workingSetBytes: 2 ** 30 } }],
  }
  expect(await inspectDisplacedPods(host, { nodes: [{ name: 'three', lessMb: 1124 }] })).toEqual({
    items: [{ pod: 'shop/big', node: 'three' }],
  })
})
