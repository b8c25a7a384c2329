/** Reads a protobuf varint at an offset, and returns its value and end offset. */
export function readVarint(bytes: Buffer, at: number): { readonly value: number; readonly end: number } {
  let value = 0
  for (let index = at, factor = 1; index < bytes.length; index += 1, factor *= 128) {
    const byte = bytes[index] ?? 0
    value += (byte & 127) * factor
    if (byte < 128) return { value, end: index + 1 }
  }
  return { value, end: bytes.length }
}
