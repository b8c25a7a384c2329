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
import { aptMirror } from './apt-mirror.ts'
import { run, runOrThrow } from './command.ts'
import { withFileLock } from './file-lock.ts'
import { cacheFolder } from './paths.ts'

/** The Debian releases available for lab hosts. */
export type Suite = 'bookworm' | 'trixie'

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
 * Installed only to get the etcd binary for the stand-in. The binary is stored next to the image root and the
 * package is then purged.
 */
const besideRoot = 'etcd-server'

/** Returns the path of the etcd binary that is stored next to an image's root. */
export const etcdOf = (root: string): string => join(root, '../etcd')

/** Part of the image's cache key. Bump it when `generalizeImage` changes. */
const recipe = 2

/** Selects a root image by Debian release and extra packages. */
export interface ImageSpec {
  readonly suite?: Suite
  readonly installed?: readonly string[]
}

/**
 * Returns the path of the root filesystem that all hosts of one type share. The first call builds it, which
 * takes about a minute, and later calls use the cache.
 */
export async function rootImage(
  { suite = 'bookworm', installed = [] }: ImageSpec = {},
  say: (line: string) => void = () => {},
): Promise<string> {
  const all = [...packages, ...installed]
  const hash = createHash('sha256')
    .update(JSON.stringify({ suite, packages: all, besideRoot, recipe }))
    .digest('hex')
    .slice(0, 16)
  const image = join(cacheFolder(), hash)
  if (existsSync(image)) return join(image, 'root')
  await withFileLock(join(cacheFolder(), 'image.lock'), async () => {
    if (existsSync(image)) return
    say(`building the root image of the lab hosts, ${suite} (once, a minute or two)`)
    removeUnfinished()
    const unfinished = join(cacheFolder(), `unfinished-${process.pid}`)
    await debootstrap(unfinished, suite, all)
    await setAside(join(unfinished, 'root'))
    finish(join(unfinished, 'root'))
    renameSync(unfinished, image)
  })
  return join(image, 'root')
}

async function debootstrap(folder: string, suite: Suite, all: readonly string[]): Promise<void> {
  mkdirSync(folder, { recursive: true, mode: 0o755 })
  const argv = ['debootstrap', '--variant=minbase', `--include=${[...all, besideRoot].join(',')}`]
  const result = await run([...argv, suite, join(folder, 'root'), aptMirror(suite)], {
    timeoutMs: 15 * 60_000,
  })
  if (result.code === 0) return
  const log = `${result.stdout}\n${result.stderr}`.trim().split('\n').slice(-12).join('\n')
  rmSync(folder, { recursive: true, force: true })
  throw new Error(`debootstrap ended with ${result.code}; its last lines:\n${log}`)
}

// Only the lock holder gets here, so any unfinished image was abandoned.
function removeUnfinished(): void {
  const names = readdirSync(cacheFolder()).filter((name) => name.startsWith('unfinished-'))
  for (const name of names) rmSync(join(cacheFolder(), name), { recursive: true, force: true })
}

/** Copies the etcd binary out of the image and purges its package. */
async function setAside(root: string): Promise<void> {
  copyFileSync(join(root, 'usr/bin/etcd'), etcdOf(root))
  // Without this policy, the package's removal script would call the init system, which isn't running.
  const policy = join(root, 'usr/sbin/policy-rc.d')
  writeFileSync(policy, '#!/bin/sh\nexit 101\n', { mode: 0o755 })
  await runOrThrow(['chroot', root, 'dpkg', '--purge', besideRoot])
  rmSync(policy)
}

/** Removes per-host identity and keys from the image, along with settings copied from this machine. */
function finish(root: string): void {
  const ssh = join(root, 'etc/ssh')
  const keys = readdirSync(ssh).filter((name) => name.startsWith('ssh_host_'))
  const own = [
    'etc/hostname',
    'etc/resolv.conf',
    'etc/machine-id',
    'var/lib/dbus/machine-id',
    'etc/apt/sources.list',
  ]
  for (const path of [...own.map((name) => join(root, name)), ...keys.map((key) => join(ssh, key))]) {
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
