import { expect, it } from 'vitest'
import { findMountsOfFolder } from '@drover/protocol/systems'
import { guardScriptsOf, podFreezerOf } from './pod-freezer.ts'

const UID = '0b1c2d3e-1111-2222-3333-444455556666'
const SLICE = `/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod${UID.replaceAll('-', '_')}.slice`

it.each([
  [`0::${SLICE}/cri-containerd-1f.scope\n`, `/sys/fs/cgroup${SLICE}/cgroup.freeze`],
  [`0::/kubepods/pod${UID}/1f/kubepods/pod${UID}/2e\n`, `/sys/fs/cgroup/kubepods/pod${UID}/cgroup.freeze`],
  [
    `6:freezer:/kubepods/besteffort/pod${UID}/1f\n0::/\n`,
    `/sys/fs/cgroup/freezer/kubepods/besteffort/pod${UID}/freezer.state`,
  ],
  ['0::/system.slice/k3s.service\n', undefined],
  [`0::/$(reboot)/pod${UID}/1f\n`, undefined],
  ['', undefined],
])('a process in %j is paused through %s', (cgroups, control) => {
  expect([podFreezerOf(cgroups)?.control, podFreezerOf(cgroups)?.pod]).toEqual([control, control && UID])
})

it('a guard thaws what it has frozen when the time is up', () => {
  const control = `/sys/fs/cgroup/pod${UID}/cgroup.freeze`
  expect(guardScriptsOf([podFreezerOf(`0::/pod${UID}`)], 1500)).toEqual({
    pause: `echo 1 >${control}; sleep 1.5; echo 0 >${control}`,
    thaw: `echo 0 >${control}`,
  })
})

const mount = (device: string, root: string, point: string) =>
  `1 0 ${device} ${root} ${point} rw - ext4 /dev/x rw\n`
const HOST = mount('8:1', '/', '/') + mount('8:2', '/@data', '/mnt/disk') + mount('8:3', '/', '/mnt/whole')

it.each([
  ['8:2', '/@data/db', '/mnt/disk/db', true],
  ['8:2', '/@data/db/subpath', '/mnt/disk/db', true],
  ['8:2', '/@data/db2', '/mnt/disk/db', false],
  ['8:2', '/@data', '/mnt/disk/db', false],
  ['8:1', '/@data/db', '/mnt/disk/db', false],
  ['8:1', '/my\\040db', '/my db', true],
  ['8:3', '/', '/mnt/whole', true],
])('a mount of %s %s is in the volume %s: %s', (...[device, root, folder, expected]) => {
  expect(findMountsOfFolder(mount(device, root, '/data'), HOST, folder)).toEqual(expected ? ['/data'] : [])
})

it("no container has a folder that the host's mounts don't explain", () => {
  expect(findMountsOfFolder(mount('8:1', '/', '/'), '', '/db')).toEqual([])
})
