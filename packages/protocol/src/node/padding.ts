import { concatBytes, dataViewOf } from './bytes.ts'

const BLOCK_BYTES = 256
const LENGTH_BYTES = 4

/**
 * Prefixes bytes with their 32-bit length and zero-pads them to a multiple of 256 bytes, to hide their exact
 * size.
 */
export const pad = (bytes: Uint8Array): Uint8Array => {
  const length = new Uint8Array(LENGTH_BYTES)
  dataViewOf(length).setUint32(0, bytes.length)
  const used = LENGTH_BYTES + bytes.length
  return concatBytes([length, bytes, new Uint8Array(Math.ceil(used / BLOCK_BYTES) * BLOCK_BYTES - used)])
}

/** Reverses `pad`. Returns null unless the length and padding are exactly what `pad` writes. */
export const unpad = (padded: Uint8Array): Uint8Array | null => {
  if (padded.length < BLOCK_BYTES || padded.length % BLOCK_BYTES !== 0) return null
  const end = LENGTH_BYTES + dataViewOf(padded).getUint32(0)
  if (end > padded.length || padded.length - end >= BLOCK_BYTES) return null
  return padded.subarray(end).some((byte) => byte !== 0) ? null : padded.subarray(LENGTH_BYTES, end)
}
