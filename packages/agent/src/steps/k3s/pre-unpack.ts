import { DROVER_LAYOUT } from '@drover/protocol'
import { firstReleaseWith } from '@drover/protocol/systems'
import { YIELD_TO_K3S } from '../../core/linux/unit-properties.ts'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { HOST_PATHS, k3sPrograms } from '../../host/read/k3s-markers.ts'
import { readSelinuxMode } from '../../host/read/selinux.ts'

/** The directory into which k3s unpacks itself on first use. */
export const K3S_UNPACK_DIR = joinPath(HOST_PATHS.data, 'data')
/** k3s's symlink to the release it unpacked last. */
export const K3S_CURRENT_LINK = joinPath(K3S_UNPACK_DIR, 'current')

/**
 * Where a new k3s release is unpacked before an upgrade. Unpacking in the real data directory would repoint
 * the symlinks that the running k3s uses.
 */
const STAGING_DIR = joinPath(HOST_PATHS.data, 'drover-next')
const STAGED_HASH_FILE = absolutePath(DROVER_LAYOUT.unpacked)

/** Removes the files unpacked in advance for an upgrade. */
export const removePreUnpackedK3s = async (host: HostWriter): Promise<void> => {
  await host.files.remove(STAGED_HASH_FILE)
  await host.files.removeTree(STAGING_DIR)
}

/**
 * Unpacks a staged k3s binary before its restart, because unpacking is a large part of the downtime. If this
 * fails, k3s unpacks at startup and reports the error then. Nothing is unpacked in advance under SELinux,
 * because files get their labels from the folder that they are unpacked in.
 */
export const preUnpackK3s = async (
  host: HostWriter,
  { sha256, version }: { readonly sha256: string; readonly version: string },
): Promise<void> => {
  await removePreUnpackedK3s(host)
  if (firstReleaseWith('K3S_DATA_DIR', version) !== null || (await readSelinuxMode(host)) !== 'off') return
  const { code } = await host.units.run({
    title: 'unpacking k3s',
    unit: 'drover-k3s-unpack',
    command: [k3sPrograms(host).nextBinary, 'kubectl', 'version', '--client'],
    env: { K3S_DATA_DIR: STAGING_DIR },
    properties: ['Nice=10', YIELD_TO_K3S],
    limitSeconds: 300,
  })
  if (code !== 0) return removePreUnpackedK3s(host)
  if (await host.files.has(STAGING_DIR)) await host.files.write(STAGED_HASH_FILE, sha256, 0o644)
}

/** Repoints the CNI plugin symlinks, without replacing a plugin that the user installed. */
const linkPlugins = async (host: HostWriter, to: AbsolutePath): Promise<void> => {
  for (const name of (await host.files.list(joinPath(STAGING_DIR, 'data', 'cni'))) ?? []) {
    const link = joinPath(K3S_UNPACK_DIR, 'cni', name)
    if (((await host.files.stat(link))?.kind ?? 'link') === 'link')
      await host.files.symlink(joinPath(to, 'bin', 'cni'), link)
  }
}

/**
 * Moves the files unpacked in advance to where k3s expects them, and creates the symlinks that k3s would. The
 * directory is moved last: if this is interrupted before that, k3s unpacks everything itself at startup.
 */
export const activatePreUnpackedK3s = async (host: HostWriter, sha256: string): Promise<void> => {
  const name = (await host.files.readLink(joinPath(STAGING_DIR, 'data', 'current')))?.split('/').at(-1)
  if (
    name !== undefined &&
    (await host.files.text(STAGED_HASH_FILE)) === sha256 &&
    !(await host.files.has(joinPath(K3S_UNPACK_DIR, name)))
  ) {
    const to = joinPath(K3S_UNPACK_DIR, name)
    const before = await host.files.readLink(K3S_CURRENT_LINK)
    if (before !== null && before !== to)
      await host.files.symlink(before, joinPath(K3S_UNPACK_DIR, 'previous'))
    await host.files.symlink(to, K3S_CURRENT_LINK)
    await linkPlugins(host, to)
    await host.files.rename(joinPath(STAGING_DIR, 'data', name), to)
  }
  if (await host.files.has(STAGING_DIR)) await removePreUnpackedK3s(host)
}
