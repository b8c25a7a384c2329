import type { ClusterSpec } from '@drover/protocol'
import { expect, it } from 'vitest'
import { parentFolderOf } from './policy.ts'

const spec = {
  network: {},
  options: { 'default-local-storage-path': '/mnt/big/' },
  volumeBackups: { folders: ['/srv/data/', '/photos'] },
} as unknown as ClusterSpec

it.each([
  ['/mnt/big/pvc-1', '/mnt/big'],
  ['/var/lib/rancher/k3s/storage/pvc-1', '/var/lib/rancher/k3s/storage'],
  ['/srv//data/shop/', '/srv/data'],
  ['/srv/data', '/srv'],
  ['/photos', '/'],
  ['/mnt/big', null],
  ['/srv/database', null],
  ['/srv/data/../../etc', null],
  ['/', null],
  ['', null],
])('the volume %j must stay within %j', (path, folder) => {
  expect(parentFolderOf(spec, path)).toBe(folder)
})
