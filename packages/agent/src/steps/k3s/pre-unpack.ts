import { DROVER_LAYOUT } from '@drover/protocol'
import { firstReleaseWith } from '@drover/protocol/systems'
import { YIELD_TO_K3S } from '../../core/linux/unit-properties.ts'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'
import { HOST_PATHS, k3sPrograms } from '../../host/read/k3s-markers.ts'
import { readSelinuxMode } from '../../host/read/selinux.ts'
import { PREPARED_DIR, PREPARED_MARKERS, preparedPath } from './release-files.ts'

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

type Release = { readonly sha256: string; readonly version: string }
/** `hashFile` names the binary whose files are complete in `folder`. */
type Destination = { readonly folder: AbsolutePath; readonly hashFile: AbsolutePath; readonly unit: string }

const STAGED: Destination = { folder: STAGING_DIR, hashFile: STAGED_HASH_FILE, unit: 'drover-k3s-unpack' }
/** A preparation runs beside other steps, so it shares nothing with them. */
const PREPARED: Destination = {
  folder: joinPath(PREPARED_DIR, 'unpacked'),
  hashFile: joinPath(PREPARED_MARKERS, 'unpacked'),
  unit: 'drover-k3s-prepare',
}

const removeUnpacked = async ({ files }: HostWriter, { folder, hashFile }: Destination): Promise<void> => {
  await files.remove(hashFile)
  await files.removeTree(folder)
}

/** Removes the files unpacked in advance for an upgrade. */
export const removePreUnpackedK3s = (host: HostWriter): Promise<void> => removeUnpacked(host, STAGED)

/**
 * If this fails, k3s unpacks at startup and reports the error then. Nothing is unpacked in advance under
 * SELinux, because files get their labels from the folder that they are unpacked in.
 */
const unpackTo = async (
  host: HostWriter,
  to: Destination,
  { binary, sha256, version }: Release & { readonly binary: AbsolutePath },
): Promise<void> => {
  await removeUnpacked(host, to)
  if (firstReleaseWith('K3S_DATA_DIR', version) !== null || (await readSelinuxMode(host)) !== 'off') return
  const { code } = await host.units.run({
    title: 'unpacking k3s',
    unit: to.unit,
    command: [binary, 'kubectl', 'version', '--client'],
    env: { K3S_DATA_DIR: to.folder },
    properties: ['Nice=10', YIELD_TO_K3S],
    limitSeconds: 300,
  })
  if (code !== 0) return removeUnpacked(host, to)
  if (await host.files.has(to.folder)) await host.files.write(to.hashFile, sha256, 0o644)
}

const isPreparedUnpacked = async ({ files }: HostWriter, { sha256 }: Release): Promise<boolean> =>
  (await files.text(PREPARED.hashFile)) === sha256 && files.has(PREPARED.folder)

export const unpackPreparedK3s = async (host: HostWriter, release: Release): Promise<void> => {
  const binary = preparedPath(release.sha256)
  if ((await isPreparedUnpacked(host, release)) || (await host.files.sha256(binary)) !== release.sha256)
    return
  await host.files.setMode(binary, 0o700)
  await unpackTo(host, PREPARED, { ...release, binary })
}

/** Unpacks a staged k3s binary before its restart, because unpacking is a large part of the downtime. */
export const preUnpackK3s = async (host: HostWriter, release: Release): Promise<void> => {
  if (!(await isPreparedUnpacked(host, release)))
    return unpackTo(host, STAGED, { ...release, binary: k3sPrograms(host).nextBinary })
  await removePreUnpackedK3s(host)
  await host.files.rename(PREPARED.folder, STAGING_DIR)
  await host.files.rename(PREPARED.hashFile, STAGED_HASH_FILE)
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
