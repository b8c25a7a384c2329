import { describe, expect, it } from 'vitest'
import { toLogicalPath, k3sProcessTree, k3sMounts, type RealFolderPaths } from './leftovers.ts'

const ELSEWHERE: RealFolderPaths = [
  ['/var/lib/kubelet', '/data/kubelet'],
  ['/var/lib/kubelet/pods', '/data/kubelet/pods'],
  ['/var/lib/rancher/k3s', '/data'],
]

describe('k3sMounts', () => {
  const mounts = [
    '/',
    '/var/lib/rancher',
    '/run/k3s/containerd/x/rootfs',
    '/var/lib/kubelet/pods/a/volumes/nfs',
    '/run/netns/cni-1',
    '/run/netns/mine',
    '/home',
  ]

  it("lists k3s's mounts from newest to oldest", () => {
    expect(k3sMounts(mounts)).toEqual([
      '/run/netns/cni-1',
      '/var/lib/kubelet/pods/a/volumes/nfs',
      '/run/k3s/containerd/x/rootfs',
    ])
  })

  it("recognizes k3s's mounts behind symlinked folders, but not the user's mounts next to them", () => {
    const there = ['/data/kubelet/pods/a/volumes/nfs', '/data/kubelet/device-plugins', '/data/pods/mine']
    expect(k3sMounts(there, ELSEWHERE)).toEqual(['/data/kubelet/pods/a/volumes/nfs'])
    expect(k3sMounts(there)).toEqual([])
    expect(toLogicalPath(ELSEWHERE, '/database')).toBe('/database')
  })

  it.each(['/var/lib/kubelet/pods', '/run/k3s', '/var/lib/kubelet/device-plugins'])(
    "a disk that the user mounted at %s doesn't count as a mount created by k3s",
    (point) => expect(k3sMounts([point])).toEqual([]),
  )
})

describe('k3sProcessTree', () => {
  const shim = { pid: 10, parent: 1, exe: '/var/lib/rancher/k3s/data/0a/bin/containerd-shim-runc-v2' }
  const pause = { pid: 11, parent: 10, exe: '/pause' }
  const app = { pid: 5, parent: 11, exe: '/usr/bin/app' }

  it('the k3s process list has containerd shims and their descendants, children before parents', () => {
    const pids = k3sProcessTree([app, shim, pause, { pid: 2, parent: 1, exe: '/usr/bin/app' }])
    expect(pids.toSorted((a, b) => a - b)).toEqual([5, 10, 11])
    expect(pids.indexOf(5)).toBeLessThan(pids.indexOf(11))
    expect(pids.indexOf(11)).toBeLessThan(pids.indexOf(10))
  })

  it('the k3s process list includes programs that run from a symlinked data folder', () => {
    const elsewhere = { pid: 7, parent: 1, exe: '/data/data/0a/bin/containerd-shim-runc-v2' }
    expect(k3sProcessTree([elsewhere], ELSEWHERE)).toEqual([7])
    expect(k3sProcessTree([elsewhere])).toEqual([])
  })

  it("the k3s process list omits a containerized k3s (k3d), unless it runs in a pod of the host's k3s", () => {
    const k3d = { pid: 8, parent: 1, exe: shim.exe, contained: true } as const
    const inPod = { pid: 9, parent: 11, exe: '/usr/local/bin/k3s', contained: true } as const
    expect(k3sProcessTree([k3d, { pid: 12, parent: 8, exe: '/pause', contained: true }])).toEqual([])
    expect(k3sProcessTree([shim, pause, inPod]).toSorted((a, b) => a - b)).toEqual([9, 10, 11])
  })

  it("the k3s process list omits the shims of a containerd that isn't part of k3s", () => {
    expect(
      k3sProcessTree([
        { pid: 3, parent: 1, exe: '/usr/bin/containerd-shim-runc-v2' },
        { pid: 4, parent: 1, exe: '/var/lib/rancher/k3s/database' },
      ]),
    ).toEqual([])
  })
})
