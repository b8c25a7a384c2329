import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { parentFolderOf } from './policy.ts'

const spec = buildSpec({
  options: { 'default-local-storage-path': '/mnt/big/' },
  volumeBackups: { folders: ['/srv/data/', '/photos'] },
})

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
