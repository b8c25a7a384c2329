import { readK3sInstallRecord } from '../../host/read/k3s-markers.ts'
import type { FactReader } from './reader.ts'

/** Returns the container image archives that the `binary.install` step recorded in k3s-installed.json. */
export const readImageArchives: FactReader<'images'> = async (host) =>
  (await readK3sInstallRecord(host))?.images ?? {}
