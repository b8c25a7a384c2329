import { createHash } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { aptMirror } from '../../scripts/package/apt-mirror.ts'
import { nativeArch } from '../../scripts/package/arches.ts'
import { runCommand, runOrThrow } from './command.ts'
import { withFileLock } from './file-lock.ts'
import { bootstrapGuest, finishGuestImage, guestPackages, type GuestSpec } from './guest/image.ts'
import { labCacheFolder } from './paths.ts'
import { unmountAll } from './teardown.ts'

/** The Debian releases available for lab hosts. */
export type DebianSuite = 'bookworm' | 'trixie'

/** Packages added to Debian's minimal base. They resemble a small server and don't include Node.js. */
const packages = [
  'ca-certificates',
  'conntrack',
  'curl',
  'dbus',
  'iproute2',
  'iptables',
  'iputils-ping',
  'kmod',
  'libstdc++6',
  'mount',
  'nftables',
  'openssh-server',
  'procps',
  'systemd',
  'systemd-sysv',
  'util-linux',
  'xz-utils',
]

/**
 * Installed only to get the etcd binary that the fake k3s runs. The binary is stored next to the image root
 * and the package is then purged.
 */
const ETCD_PACKAGE = 'etcd-server'

/** Returns the path of the etcd binary that is stored next to an image's root. */
export const etcdBinaryOf = (root: string): string => join(root, '../etcd')

/** Part of the image's cache key. Bump it when `generalizeImage` or `finishGuestImage` changes. */
const RECIPE_VERSION = 3

/** Selects a root image by Debian release and extra packages. */
export interface RootImageSpec {
  readonly suite?: DebianSuite
  readonly installed?: readonly string[]
  readonly guest?: GuestSpec
  readonly imageScript?: string
}

/**
 * Returns the path of the root filesystem that all hosts of one type share. The first call builds it, which
 * takes about a minute, and later calls use the cache.
 */
export async function ensureRootImage(
  {
    guest,
    suite = guest === undefined ? 'bookworm' : 'trixie',
    installed = [],
    imageScript,
  }: RootImageSpec = {},
  log: (line: string) => void = () => {},
): Promise<string> {
  const all = [...packages, ...installed, ...(guest === undefined ? [] : guestPackages(guest))]
  const recipe = { suite, packages: all, besideRoot: ETCD_PACKAGE, recipe: RECIPE_VERSION }
  const base = await cachedImage(recipe, async (root) => {
    log(`building the root image of the lab hosts, ${suite} (once, some minutes)`)
    await debootstrap(root, { suite, all, guest })
    generalizeImage(root)
    if (guest !== undefined) await finishGuestImage(root, guest)
  })
  if (imageScript === undefined) return base
  return cachedImage({ ...recipe, imageScript }, async (root) => {
    log('adapting the root image (once, a minute)')
    await runOrThrow(['cp', '-a', join(base, '..'), join(root, '..')], { timeoutMs: 600_000 })
    await runOrThrow(
      [
        'unshare',
        '--mount',
        '--pid',
        '--fork',
        'sh',
        '-euc',
        IN_CHROOT,
        'sh',
        root,
        aptMirror(suite),
        suite,
        imageScript,
      ],
      { timeoutMs: 1_800_000 },
    )
  })
}

/** Runs a script in a root, with this machine's way to the mirror, and without starting services. */
const IN_CHROOT = `cd "$1"
mount -t proc proc proc
mount -t tmpfs tmpfs run
rm -f etc/resolv.conf
cp -L /etc/resolv.conf etc
touch etc/hosts
for file in etc/hosts etc/ssl/certs/ca-certificates.crt; do mount -o bind,ro "/$file" "$file"; done
printf '#!/bin/sh\\nexit 101\\n' >usr/sbin/policy-rc.d
chmod +x usr/sbin/policy-rc.d
echo "deb $2 $3 main" >etc/apt/sources.list
MIRROR=$2 TMPDIR=/tmp DEBIAN_FRONTEND=noninteractive chroot . sh -euc "apt-get update; $4"
rm -f usr/sbin/policy-rc.d etc/apt/sources.list etc/resolv.conf var/lib/apt/lists/*_* var/cache/apt/archives/*.deb`

/** Builds an image unless the cache has one with this recipe. Returns its root. */
async function cachedImage(recipe: object, build: (root: string) => Promise<void>): Promise<string> {
  const image = join(
    labCacheFolder(),
    createHash('sha256').update(JSON.stringify(recipe)).digest('hex').slice(0, 16),
  )
  if (existsSync(image)) return join(image, 'root')
  await withFileLock(`${image}.lock`, async () => {
    if (existsSync(image)) return
    const unfinished = `${image}.unfinished`
    await unmountAll(unfinished)
    rmSync(unfinished, { recursive: true, force: true })
    await build(join(unfinished, 'root'))
    renameSync(unfinished, image)
  })
  return join(image, 'root')
}

async function debootstrap(
  root: string,
  { suite, all, guest }: { suite: DebianSuite; all: readonly string[]; guest: GuestSpec | undefined },
): Promise<void> {
  mkdirSync(root, { recursive: true, mode: 0o755 })
  // The stand-in doesn't run on another architecture, because it needs this machine's Node.js.
  const withEtcd = guest?.arch === undefined || guest.arch === nativeArch()
  const include = [...all, ...(withEtcd ? [ETCD_PACKAGE] : [])]
  const args = ['--variant=minbase', `--include=${include.join(',')}`, suite, root, aptMirror(suite)]
  const argv = guest === undefined ? ['debootstrap', ...args] : bootstrapGuest(root, guest, args)
  const result = await runCommand(argv, { timeoutMs: 60 * 60_000 })
  if (result.code !== 0) {
    const log = `${result.stdout}\n${result.stderr}`.trim().split('\n').slice(-12).join('\n')
    throw new Error(`debootstrap ended with ${result.code}; its last lines:\n${log}`)
  }
  if (withEtcd) await extractEtcd(root)
}

/** Copies the etcd binary out of the image and purges its package. */
async function extractEtcd(root: string): Promise<void> {
  copyFileSync(join(root, 'usr/bin/etcd'), etcdBinaryOf(root))
  // Forbid service actions during the purge. Otherwise the package's removal script would call the init
  // system, which isn't running.
  const policy = join(root, 'usr/sbin/policy-rc.d')
  writeFileSync(policy, '#!/bin/sh\nexit 101\n', { mode: 0o755 })
  await runOrThrow(['chroot', root, 'dpkg', '--purge', ETCD_PACKAGE])
  rmSync(policy)
}

/** Removes per-host identity and keys from the image, along with settings copied from this machine. */
function generalizeImage(root: string): void {
  const ssh = join(root, 'etc/ssh')
  const keys = readdirSync(ssh).filter((name) => name.startsWith('ssh_host_'))
  const machineSpecific = [
    'etc/hostname',
    'etc/resolv.conf',
    'etc/machine-id',
    'var/lib/dbus/machine-id',
    'etc/apt/sources.list',
  ]
  for (const path of [
    ...machineSpecific.map((name) => join(root, name)),
    ...keys.map((key) => join(ssh, key)),
  ]) {
    rmSync(path, { force: true })
  }
  for (const folder of ['var/cache/apt/archives', 'var/lib/apt/lists', 'var/log/journal']) {
    rmSync(join(root, folder), { recursive: true, force: true })
    mkdirSync(join(root, folder), { recursive: true })
  }
  writeFileSync(join(root, 'etc/machine-id'), '')
  symlinkSync('/etc/machine-id', join(root, 'var/lib/dbus/machine-id'))
  const wants = join(root, 'etc/systemd/system/multi-user.target.wants/systemd-networkd.service')
  symlinkSync('/lib/systemd/system/systemd-networkd.service', wants)
}
