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

export const encodeVarint = (value: number): readonly number[] =>
  value < 0x80 ? [value] : [0x80 + (value % 0x80), ...encodeVarint(Math.floor(value / 0x80))]

export type ProtobufField = {
  readonly id: number
  /** The field's number, or the length of its `data`. */
  readonly value: number
  readonly data: Uint8Array
  /** The complete field, from its tag on. */
  readonly bytes: Uint8Array
}

/** Decodes a message's first fields. It must have only variable-length integers and length-delimited fields. */
export const decodeProtobuf = (bytes: Uint8Array, maxFields = Infinity): readonly ProtobufField[] => {
  const fields: ProtobufField[] = []
  let at = 0
  while (at < bytes.length && fields.length < maxFields) {
    const key = decodeVarint(bytes, at)
    const { value, end } = decodeVarint(bytes, key.end)
    const next = key.value % 8 === 2 ? end + value : end
    const id = Math.floor(key.value / 8)
    fields.push({ id, value, data: bytes.subarray(end, next), bytes: bytes.subarray(at, next) })
    at = next
  }
  return fields
}
