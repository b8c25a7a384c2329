import { join } from 'node:path'
import type { LabHostState } from '../lab-state.ts'
import { guestArch, type GuestSpec } from './image.ts'

/** Old CPU models have no wide vector or pointer authentication instructions, which are slow to emulate. */
const MACHINES = {
  amd64: { qemu: ['qemu-system-x86_64', '-machine', 'pc', '-cpu', 'Westmere'], console: 'ttyS0' },
  arm64: { qemu: ['qemu-system-aarch64', '-machine', 'virt', '-cpu', 'cortex-a72'], console: 'ttyAMA0' },
} as const

/**
 * Kernel options that save time under emulation. With fixed addresses, QEMU translates each program only
 * once.
 */
const QUICKER =
  'quiet mitigations=off nokaslr norandmaps init_on_alloc=0 cryptomgr.notests systemd.ssh_auto=no'

/**
 * Starts QEMU anew for each boot, with the options that the disk then asks for. Debian's kernel has no
 * `cgroup_enable`, so this drops `cgroup_disable` instead.
 */
const PI_FIRMWARE = `disk=$1 options=$2
shift 2
while :; do
  off=cgroup_disable=memory
  debugfs -R 'cat /boot/firmware/cmdline.txt' "$disk" | head -n 1 | cut -d "$(printf '\\r')" -f 1 | grep -qw cgroup_enable=memory && off=
  "$@" -no-reboot -rtc base=2025-01-01 -append "$options $off"
  tail -n 3 /proc/$$/fd/1 | grep -aq 'reboot: Restarting' || exit
done`

/**
 * Returns the command that runs the guest whose files are in `folder`, under software emulation. Its console
 * is the standard output, and each NIC is the tap device with the name of its bridge port.
 */
export const qemuCommand = (
  folder: string,
  { nics, machineId }: LabHostState,
  guest: GuestSpec,
): string[] => {
  const { qemu, console } = MACHINES[guestArch(guest)]
  const security = guest.selinux === true ? 'selinux' : 'apparmor'
  const uuid = machineId.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  const options = `root=/dev/vda ro console=${console} net.ifnames=0 lsm=yama,${security} ${QUICKER}`
  const command = [
    ...qemu,
    '-smp',
    String(guest.cpus ?? 2),
    ...`-accel tcg -m ${String(guest.memoryMb ?? 3072)} -nodefaults -display none -serial stdio`.split(' '),
    '-uuid',
    uuid,
    '-kernel',
    join(folder, 'kernel'),
    '-initrd',
    join(folder, 'initrd'),
    // A power cut kills only QEMU, so this machine needn't sync. What the guest has only cached is lost.
    '-drive',
    `file=${join(folder, 'disk')},format=raw,if=virtio,cache=unsafe`,
    '-device',
    'virtio-rng-pci',
    ...nics.flatMap(({ port, name, mac }) => [
      '-netdev',
      `tap,id=${name},ifname=${port},script=no,downscript=no`,
      '-device',
      `virtio-net-pci,netdev=${name},mac=${mac},romfile=`,
    ]),
  ]
  return guest.piFirmware === true
    ? ['sh', '-c', PI_FIRMWARE, 'sh', join(folder, 'disk'), options, ...command]
    : [...command, '-append', options]
}
