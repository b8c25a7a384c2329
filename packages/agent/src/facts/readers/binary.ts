import { type BinaryInspector, inspectBinary, readBinaryOnDisk } from '../../host/read/k3s-binary.ts'
import type { FactReader } from './reader.ts'

/** Creates the reader of the k3s binary's real version and hash, which is null where Drover installed none. */
export const createK3sBinaryReader =
  (inspect: BinaryInspector): FactReader<'binary'> =>
  async (host) =>
    (await readBinaryOnDisk(host, inspect)).binary

export const readK3sBinaryFact: FactReader<'binary'> = createK3sBinaryReader(inspectBinary)
