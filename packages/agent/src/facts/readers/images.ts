import { readInstalledMarker } from '../../host/read/k3s-markers.ts'
import type { FactReader } from './reader.ts'

/** Reads the image archives listed in the marker that the `binary.install` step writes. */
export const readImages: FactReader<'images'> = async (host) =>
  (await readInstalledMarker(host))?.images ?? {}
