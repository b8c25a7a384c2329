import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { DATASTORE_PATHS, K3S_SERVER_FOLDER } from '../../host/read/datastore.ts'

/** The cluster's certificate authorities, as paths under `server/tls` without the extension. */
export const CA_FILE_STEMS = [
  'client-ca',
  'server-ca',
  'request-header-ca',
  'etcd/peer-ca',
  'etcd/server-ca',
] as const

/**
 * The bootstrap files: those that k3s copies from its datastore to disk, plus its cached API server
 * certificate. k3s recreates missing ones, and won't start if one is newer than the datastore's. They are
 * listed by name, because other files in these directories may be the user's only copy, such as a root CA
 * key.
 */
const BOOTSTRAP_FILES = [
  ...CA_FILE_STEMS.flatMap((ca) => [`tls/${ca}.crt`, `tls/${ca}.key`]),
  'tls/service.key',
  'tls/dynamic-cert.json',
  'cred/passwd',
  'cred/ipsec.psk',
  'cred/encryption-config.json',
  'cred/encryption-state.json',
].map((file) => file.split('/'))

const bootstrapDirOf = (rollbackDir: AbsolutePath): AbsolutePath => joinPath(rollbackDir, 'bootstrap')

/** Copies a file if it exists. A rename wouldn't work when the datastore is on another disk. */
const copy = async (host: HostWriter, from: AbsolutePath, to: AbsolutePath): Promise<void> => {
  const [stat, text] = await Promise.all([host.files.stat(from), host.files.text(from)])
  if (stat !== null && text !== null) await host.files.write(to, text, stat.mode)
}

/**
 * Moves the bootstrap files into the rollback copy of their datastore, so that k3s uses those of the new
 * data. k3s must be stopped. If there is no rollback copy, the files are just removed.
 */
export const stashBootstrapFiles = async (host: HostWriter, rollbackDir: AbsolutePath): Promise<void> => {
  const hasRollbackCopy = await host.files.has(rollbackDir)
  for (const file of BOOTSTRAP_FILES) {
    const own = joinPath(K3S_SERVER_FOLDER, ...file)
    const saved = joinPath(bootstrapDirOf(rollbackDir), ...file)
    if (!(await host.files.has(own))) continue
    if (hasRollbackCopy && !(await host.files.has(saved))) await copy(host, own, saved)
    await host.files.remove(own)
  }
}

/**
 * Moves a datastore's rollback copy back into place. The bootstrap files go first, because older k3s releases
 * generate new CAs if etcd data has none next to it.
 */
export const restoreRollbackCopy = async (host: HostWriter, rollbackDir: AbsolutePath): Promise<void> => {
  for (const file of BOOTSTRAP_FILES)
    await copy(host, joinPath(bootstrapDirOf(rollbackDir), ...file), joinPath(K3S_SERVER_FOLDER, ...file))
  await host.files.removeTree(bootstrapDirOf(rollbackDir))
  await host.files.rename(rollbackDir, DATASTORE_PATHS.folder)
}
