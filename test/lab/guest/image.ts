import { copyFileSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Arch, nativeArch } from '../../../scripts/package/arches.ts'
import { runOrThrow } from '../command.ts'

/** Makes a lab host a QEMU guest with its own kernel. By default it has AppArmor and systemd-networkd. */
export interface GuestSpec {
  /** Defaults to this machine's. */
  readonly arch?: Arch
  /** Defaults to two, which a real k3s needs. One wastes less of this machine's time. */
  readonly cpus?: number
  /** Defaults to 3072. */
  readonly memoryMb?: number
  /** Boots like a Raspberry Pi: in the past, and without the memory cgroup unless cmdline.txt enables it. */
  readonly piFirmware?: true
  /** Enforces Debian's SELinux policy instead of AppArmor. */
  readonly selinux?: true
  /** Configures the NICs with NetworkManager instead of systemd-networkd. */
  readonly networkManager?: true
}

export const guestArch = (guest: GuestSpec): Arch => guest.arch ?? nativeArch()

/** The packages that a guest has in addition to those of a container. */
export const guestPackages = (guest: GuestSpec): string[] => [
  `linux-image-cloud-${guestArch(guest)}`,
  'initramfs-tools',
  'e2fsprogs',
  'udev',
  'sudo',
  ...(guest.selinux === true ? ['selinux-policy-default', 'policycoreutils', 'selinux-utils'] : ['apparmor']),
  ...(guest.networkManager === true ? ['network-manager', 'libpam-systemd'] : ['systemd-resolved']),
]

// Runs a command with qemu-user registered for an architecture's programs, unless the machine already has that.
const WITH_EMULATOR = `
mountpoint -q /proc/sys/fs/binfmt_misc || mount -t binfmt_misc binfmt_misc /proc/sys/fs/binfmt_misc
entry=/proc/sys/fs/binfmt_misc/$1
if [ ! -e "$entry" ]; then
  cat "/usr/lib/binfmt.d/$1.conf" >/proc/sys/fs/binfmt_misc/register
  trap 'echo -1 >"$entry"' EXIT
fi
shift
"$@"`

/** Prepares the empty folder `root`, and returns the command that runs debootstrap with `args` for a guest. */
export const bootstrapGuest = (root: string, guest: GuestSpec, args: readonly string[]): string[] => {
  // An initramfs with only the disk's driver is much quicker to build and to unpack under emulation.
  const settings = join(root, 'etc/initramfs-tools/conf.d')
  const modules = join(root, 'usr/share/initramfs-tools/modules.d')
  for (const folder of [settings, modules]) mkdirSync(folder, { recursive: true })
  writeFileSync(
    join(settings, 'lab'),
    'MODULES=list\nRESUME=none\nFSTYPE=ext4\nCOMPRESS=gzip\nCOMPRESSLEVEL=1\n',
  )
  writeFileSync(join(modules, 'lab'), 'virtio_pci\nvirtio_blk\next4\n')
  const arch = guestArch(guest)
  const argv = ['debootstrap', `--arch=${arch}`, ...args]
  const emulator = arch === 'arm64' ? 'qemu-aarch64' : 'qemu-x86_64'
  return arch === nativeArch()
    ? argv
    : ['unshare', '--mount', 'sh', '-euc', WITH_EMULATOR, 'sh', emulator, ...argv]
}

/** The kernel and the initramfs that QEMU loads, which are stored next to an image's root. */
export const bootFilesOf = (root: string): { readonly kernel: string; readonly initrd: string } => ({
  kernel: join(root, '../kernel'),
  initrd: join(root, '../initrd'),
})

/** Debian's policy denies its own firewalld what it needs to start. Every other domain stays enforced. */
const FIREWALLD_POLICY = `(typepermissive firewalld_t)
(allow domain firewalld_t (dbus (send_msg)))
(allow firewalld_t domain (dbus (send_msg)))
`

/** Makes a debootstrapped root bootable. */
export const finishGuestImage = async (root: string, guest: GuestSpec): Promise<void> => {
  const { kernel, initrd } = bootFilesOf(root)
  copyFileSync(globSync(`${root}/boot/vmlinuz-*`)[0] ?? '', kernel)
  copyFileSync(globSync(`${root}/boot/initrd.img-*`)[0] ?? '', initrd)
  writeFileSync(join(root, 'etc/fstab'), '/dev/vda / ext4 defaults 0 1\n')
  if (guest.networkManager === true)
    rmSync(join(root, 'etc/systemd/system/multi-user.target.wants/systemd-networkd.service'))
  else symlinkSync('/run/systemd/resolve/stub-resolv.conf', join(root, 'etc/resolv.conf'))
  if (guest.selinux !== true) return
  const config = join(root, 'etc/selinux/config')
  writeFileSync(config, readFileSync(config, 'utf8').replace(/^SELINUX=.*$/m, 'SELINUX=enforcing'))
  writeFileSync(join(root, 'root/lab.cil'), FIREWALLD_POLICY)
  await runOrThrow(['chroot', root, 'semodule', '-n', '-i', '/root/lab.cil'], { timeoutMs: 900_000 })
  await labelForSelinux(root, ['/'])
}

/** Labels files as the root's own policy demands. This machine's kernel needs no SELinux for that. */
export const labelForSelinux = async (root: string, paths: readonly string[]): Promise<void> => {
  const contexts = '/etc/selinux/default/contexts/files/file_contexts'
  await runOrThrow(['chroot', root, 'setfiles', '-m', '-F', contexts, ...paths], { timeoutMs: 900_000 })
}
