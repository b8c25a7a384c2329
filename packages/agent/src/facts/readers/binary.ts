import { latestBinary, readInstalled } from '../../host/read/k3s-marks.ts'
import type { FactReader } from './reader.ts'

/**
 * Reports the k3s binary from the install marker, but only while the file's size and modification time still
 * match. The binary is never hashed here.
 */
export const readBinary: FactReader<'binary'> = async (host) => {
  const [mark, file] = await Promise.all([readInstalled(host), latestBinary(host).then(host.files.stat)])
  const isSame =
    mark !== null && file?.kind === 'file' && file.bytes === mark.bytes && file.modifiedMs === mark.modifiedMs
  return isSame ? { version: mark.version, sha256: mark.sha256 } : null
}
