import { decodeProtobuf, type ProtobufField } from '../protobuf.ts'

/** A Kubernetes object as the datastore has it. */
export type StoredObject = { readonly key: string; readonly revision: number; readonly value: Uint8Array }

const MAGIC = 'k8s\0'
const RAW_FIELD = 2
/** `metadata.deletionTimestamp` */
const DELETION_FIELD = [1, 9]

/** Kubernetes stores its own kinds as protobuf, in an envelope. `path` has the numbers of nested fields. */
export const storedFieldOf = (value: Uint8Array, path: readonly number[]): ProtobufField | undefined => {
  if (String.fromCodePoint(...value.subarray(0, MAGIC.length)) !== MAGIC) return undefined
  return [RAW_FIELD, ...path].reduce<ProtobufField | undefined>(
    (parent, id) => parent && decodeProtobuf(parent.data).find((field) => field.id === id),
    { id: 0, value: 0, data: value.subarray(MAGIC.length) },
  )
}

export const isBeingDeleted = ({ value }: StoredObject): boolean =>
  storedFieldOf(value, DELETION_FIELD) !== undefined

const KEY_TAG = 0x0a
/** The fields of etcd's KeyValue: key, create_revision, mod_revision, version and value. */
const KEY_VALUE_FIELDS = '1,2,3,4,5'

const decodeKeyValue = (bytes: Uint8Array): StoredObject | null => {
  const fields = decodeProtobuf(bytes, 5)
  const [key, , revision, , value] = fields
  const isRecord = fields.map(({ id }) => id).join() === KEY_VALUE_FIELDS
  return isRecord && key !== undefined && revision !== undefined && value !== undefined
    ? { key: String.fromCodePoint(...key.data), revision: revision.value, value: value.data }
    : null
}

/**
 * Returns the newest version of each object below a prefix in an etcd snapshot. bbolt stores each record in
 * one piece, so records are found by their keys instead of through its tree. The result may therefore include
 * deleted objects. `indexOf` finds the prefix in the file, from an offset on.
 */
export const findEtcdObjects = (
  file: Uint8Array,
  indexOf: (from: number) => number,
): readonly StoredObject[] => {
  const newest = new Map<string, StoredObject>()
  for (let at = indexOf(0); at >= 0; at = indexOf(at + 1)) {
    // The key's length takes one or two bytes.
    const start = (file[at - 2] ?? 0) < 0x80 ? at - 2 : at - 3
    const found = file[start] === KEY_TAG ? decodeKeyValue(file.subarray(start)) : null
    if (found !== null && found.revision > (newest.get(found.key)?.revision ?? 0))
      newest.set(found.key, found)
  }
  return [...newest.values()]
}
