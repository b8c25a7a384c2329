// A restored API server would honour the snapshot's bindings until someone deletes them. k3s has no tool that
// edits a snapshot, so the subjects are renamed in place: the new name is as long, and no certificate has it.
import { decodeProtobuf } from '../protobuf.ts'

/** The end of an RBAC subject's `apiGroup` in protobuf, and the tag of its `name`. No key has these bytes. */
export const BEFORE_SUBJECT_NAME = 'rbac.authorization.k8s.io\u001A'

/** It takes the place of `drover:`. */
const DENIED_PREFIX = Array.from('denied:', (letter) => letter.charCodeAt(0))

const MAX_NAME_BYTES = 300

/**
 * Renames these users in every binding of an etcd or SQLite file, and returns how often. `indexOf` finds
 * {@link BEFORE_SUBJECT_NAME} in the file, from an offset on.
 */
export const denyUsers = (
  file: Uint8Array,
  users: readonly string[],
  indexOf: (from: number) => number,
): number => {
  let count = 0
  for (let at = indexOf(0); at >= 0; at = indexOf(at + 1)) {
    const [name] = decodeProtobuf(file.subarray(at + BEFORE_SUBJECT_NAME.length - 1), 1)
    if (name === undefined || name.data.length > MAX_NAME_BYTES) continue
    if (!users.includes(String.fromCodePoint(...name.data))) continue
    name.data.set(DENIED_PREFIX)
    count += 1
  }
  return count
}
