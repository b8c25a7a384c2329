/** Decodes the variable-length integer at `start`, and returns where it ends. */
export const decodeVarint = (
  bytes: Uint8Array,
  start: number,
): { readonly value: number; readonly end: number } => {
  let value = 0
  for (let at = start; ; at += 1) {
    const byte = bytes[at] ?? 0
    value += (byte & 0x7f) * 128 ** (at - start)
    if (byte < 0x80) return { value, end: at + 1 }
  }
}

/** `value` is the field's number, or the length of its `data`. */
export type ProtobufField = { readonly id: number; readonly value: number; readonly data: Uint8Array }

/** Decodes a message's first fields. It must have only variable-length integers and length-delimited fields. */
export const decodeProtobuf = (bytes: Uint8Array, maxFields = Infinity): readonly ProtobufField[] => {
  const fields: ProtobufField[] = []
  let at = 0
  while (at < bytes.length && fields.length < maxFields) {
    const key = decodeVarint(bytes, at)
    const { value, end } = decodeVarint(bytes, key.end)
    at = key.value % 8 === 2 ? end + value : end
    fields.push({ id: Math.floor(key.value / 8), value, data: bytes.subarray(end, at) })
  }
  return fields
}
