import { readLastOsUpdate, readUpdatingManager } from '../../host/read/packages.ts'
import type { FactReader } from './reader.ts'

/** Reads whether Drover can update the host's packages, and the result of its last update. */
export const readOsUpdates: FactReader<'osUpdates'> = async (host) => {
  if ((await readUpdatingManager(host)) === null) return { isUnsupported: true }
  const last = await readLastOsUpdate(host)
  return last === null ? {} : { last }
}
