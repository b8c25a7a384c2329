import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, below } from '../../host/path.ts'
import { DATASTORE, K3S_SERVER } from '../../host/read/datastore.ts'

/** The cluster's certificate authorities, as paths under `server/tls` without the extension. */
export const CAS = ['client-ca', 'server-ca', 'request-header-ca', 'etcd/peer-ca', 'etcd/server-ca'] as const

/**
 * The files that k3s copies from its datastore to a server's disk, plus the certificate of port 6443, which
 * it copies the other way. k3s recreates missing ones, and refuses to start if one is newer than the
 * datastore's. Other files in these directories may be the user's only copy, such as a root CA key.
 */
const FILES = [
  ...CAS.flatMap((ca) => [`tls/${ca}.crt`, `tls/${ca}.key`]),
  'tls/service.key',
  'tls/dynamic-cert.json',
  'cred/passwd',
  'cred/ipsec.psk',
  'cred/encryption-config.json',
  'cred/encryption-state.json',
].map((file) => file.split('/'))

const keptIn = (aside: AbsolutePath): AbsolutePath => below(aside, 'bootstrap')

/** Copies instead of renaming, because the data may be on another disk. */
const copy = async (host: HostWriter, from: AbsolutePath, to: AbsolutePath): Promise<void> => {
  const [stat, text] = await Promise.all([host.files.stat(from), host.files.text(from)])
  if (stat !== null && text !== null) await host.files.write(to, text, stat.mode)
}

/**
 * Moves the bootstrap files into the rollback copy of their datastore, so that k3s uses those of the new
 * data. k3s must be stopped. If there is no rollback copy, the files are just removed.
 */
export const setBootstrapAside = async (host: HostWriter, aside: AbsolutePath): Promise<void> => {
  const isKept = await host.files.has(aside)
  for (const file of FILES) {
    const [own, kept] = [below(K3S_SERVER, ...file), below(keptIn(aside), ...file)]
    if (!(await host.files.has(own))) continue
    if (isKept && !(await host.files.has(kept))) await copy(host, own, kept)
    await host.files.remove(own)
  }
}

/**
 * Moves a datastore's rollback copy back into place. The bootstrap files go first, because older k3s releases
 * generate new CAs if etcd data has none next to it.
 */
export const takeDataBack = async (host: HostWriter, aside: AbsolutePath): Promise<void> => {
  for (const file of FILES) await copy(host, below(keptIn(aside), ...file), below(K3S_SERVER, ...file))
  await host.files.removeTree(keptIn(aside))
  await host.files.rename(aside, DATASTORE.folder)
}
