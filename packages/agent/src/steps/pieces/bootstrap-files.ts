import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, below } from '../../host/path.ts'
import { DATASTORE, K3S_SERVER } from '../../host/read/datastore.ts'

/** The certificate authorities of a cluster, by their files below `server/tls`, without the ending. */
export const CAS = ['client-ca', 'server-ca', 'request-header-ca', 'etcd/peer-ca', 'etcd/server-ca'] as const

/**
 * What k3s copies from its datastore to a server's disk, and the certificate of port 6443, which it copies
 * the other way. It refuses to start where one of them is newer than the datastore's, and writes those that
 * are missing. Whatever else lies in these folders may be somebody's only copy, such as the key of a root
 * CA.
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

/** Not a rename: the data may lie on a disk of their own. */
const copy = async (host: HostWriter, from: AbsolutePath, to: AbsolutePath): Promise<void> => {
  const [stat, text] = await Promise.all([host.files.stat(from), host.files.text(from)])
  if (stat !== null && text !== null) await host.files.write(to, text, stat.mode)
}

/**
 * Has the bootstrap files go with the data that they are copies of, so that k3s takes those of the data that
 * come. k3s has to be stopped. Where no data were set aside there is nothing to go back to.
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
 * Puts data that were set aside in their place again, their bootstrap files first: older releases of k3s make
 * new CAs where an etcd has none beside it.
 */
export const takeDataBack = async (host: HostWriter, aside: AbsolutePath): Promise<void> => {
  for (const file of FILES) await copy(host, below(keptIn(aside), ...file), below(K3S_SERVER, ...file))
  await host.files.removeTree(keptIn(aside))
  await host.files.rename(aside, DATASTORE.folder)
}
