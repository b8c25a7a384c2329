import { decodeProtobuf, type ProtobufField } from '../protobuf.ts'

/** A Kubernetes object as the datastore has it. */
export type StoredObject = { readonly key: string; readonly revision: number; readonly value: Uint8Array }

const MAGIC = 'k8s\0'
const RAW_FIELD = 2
/** `metadata.deletionTimestamp` */
const DELETION_FIELD = [1, 9]

/** Kubernetes stores its own kinds as protobuf, in an envelope, unless it encrypts them. */
export const isProtobuf = (value: Uint8Array): boolean =>
  String.fromCodePoint(...value.subarray(0, MAGIC.length)) === MAGIC

/** Returns all fields at a path, which has the numbers of nested fields. */
export const fieldsAt = (message: Uint8Array, [id, ...rest]: readonly number[]): readonly ProtobufField[] =>
  decodeProtobuf(message)
    .filter((field) => field.id === id)
    .flatMap((field) => (rest.length === 0 ? [field] : fieldsAt(field.data, rest)))

export const storedFieldsOf = (value: Uint8Array, path: readonly number[]): readonly ProtobufField[] =>
  isProtobuf(value) ? fieldsAt(value.subarray(MAGIC.length), [RAW_FIELD, ...path]) : []

export const storedFieldOf = (value: Uint8Array, path: readonly number[]): ProtobufField | undefined =>
  storedFieldsOf(value, path)[0]

/** Decodes a short ASCII string, such as a name. */
export const textOf = (field: ProtobufField | undefined): string =>
  String.fromCodePoint(...(field?.data ?? []))

export const isBeingDeleted = ({ value }: StoredObject): boolean =>
  storedFieldOf(value, DELETION_FIELD) !== undefined
