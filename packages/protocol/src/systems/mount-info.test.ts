import { expect, it } from 'vitest'
import { findMountOfPath } from './mount-info.ts'

const INFO = `22 1 254:1 / / rw,relatime shared:1 - ext4 /dev/vda1 rw
23 22 0:21 / /proc rw - proc proc rw
40 22 8:16 / /var/lib/rancher rw,noatime shared:9 master:2 - ext4 /dev/sdb rw
41 40 8:32 / /var/lib/rancher rw - xfs /dev/sdc rw
42 22 0:50 / /mnt/a\\040b rw - nfs4 server:/x rw
broken
`

it.each([
  ['/var/lib/rancher/k3s', { point: '/var/lib/rancher', filesystem: 'xfs' }],
  ['/var/lib/rancher', { point: '/var/lib/rancher', filesystem: 'xfs' }],
  ['/var/lib/rancherous', { point: '/', filesystem: 'ext4' }],
  ['/mnt/a b/c', { point: '/mnt/a b', filesystem: 'nfs4' }],
])('finds the mount that contains %s', (path, expected) => {
  expect(findMountOfPath(INFO, path)).toMatchObject(expected)
})

it("a mount's parsed options include both its mount options and its superblock options", () => {
  const info = '50 22 0:60 / /usr ro,relatime shared:1 - ext4 /dev/vda2 rw,noexec\n'
  expect(findMountOfPath(info, '/usr/local/bin')?.options).toEqual(['ro', 'relatime', 'rw', 'noexec'])
})

it('returns null for an empty mountinfo', () => {
  expect(findMountOfPath('', '/')).toBeNull()
})
