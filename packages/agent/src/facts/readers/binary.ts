import { latestBinaryPath, readInstalledMarker } from '../../host/read/k3s-markers.ts'
import type { FactReader } from './reader.ts'

/**
 * Reports the k3s binary from the install marker, but only while the file's size and modification time still
 * match. The binary is never hashed here.
 */
export const readBinary: FactReader<'binary'> = async (host) => {
  const [marker, file] = await Promise.all([
    readInstalledMarker(host),
    latestBinaryPath(host).then(host.files.stat),
  ])
  const isSame =
    marker !== null &&
    file?.kind === 'file' &&
    file.bytes === marker.bytes &&
    file.modifiedMs === marker.modifiedMs
  return isSame ? { version: marker.version, sha256: marker.sha256 } : null
}
