import { expect, it } from 'vitest'
import { findMarkedMount, findPodMount } from './pod-mounts.ts'

const mountOf = (pod: string, rest: string) => `/data/kubelet/pods/${pod}/volumes/kubernetes.io~${rest}`

it("finds a pod's own mount of a volume, and none that is inside a volume", () => {
  const inside = `${mountOf('a1', 'csi/other/mount')}${mountOf('b2', 'nfs/films')}`
  const points = [
    inside,
    mountOf('a1', 'csi/db/mount'),
    mountOf('b2', 'csi/db/mount'),
    mountOf('a1', 'nfs/films'),
  ]
  expect([
    findPodMount(points, { pod: 'b2', volume: 'db' }),
    findPodMount(points, { pod: 'a1', volume: 'films' }),
    findPodMount(points, { pod: 'b2', volume: 'films' }),
  ]).toEqual([points[2], points[3], undefined])
})

it('finds the volume of the marked pod, unless a second pod has the same mark', () => {
  const points = [
    mountOf('b2', 'csi/db/mount'),
    mountOf('a1', 'empty-dir/pvc-2'),
    mountOf('a1', 'csi/new/mount'),
  ]
  expect([
    findMarkedMount(points, 'pvc-2'),
    findMarkedMount(points, 'pvc-3'),
    findMarkedMount([...points, mountOf('b2', 'empty-dir/pvc-2')], 'pvc-2'),
  ]).toEqual([points[2], undefined, undefined])
})
