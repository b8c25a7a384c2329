import { latestBinaryPath, readK3sInstallRecord } from '../../host/read/k3s-markers.ts'
import type { FactReader } from './reader.ts'

/**
 * Reports the k3s binary's version and hash as recorded at install time, without hashing it again. Returns
 * null if the file's size or modification time has changed since.
 */
export const readK3sBinaryFact: FactReader<'binary'> = async (host) => {
  const [marker, file] = await Promise.all([
    readK3sInstallRecord(host),
    latestBinaryPath(host).then(host.files.stat),
  ])
  const isSame =
    marker !== null &&
    file?.kind === 'file' &&
    file.bytes === marker.bytes &&
    file.modifiedMs === marker.modifiedMs
  return isSame ? { version: marker.version, sha256: marker.sha256 } : null
}
