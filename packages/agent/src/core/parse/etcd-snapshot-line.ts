import * as z from 'zod'
import { etcdWords } from './etcd-gateway.ts'
import { jsonAs } from './json-as.ts'

/** One line of the /v3/maintenance/snapshot stream: a base64 chunk of the snapshot, or an error. */
export type SnapshotLine =
  | { readonly is: 'piece'; readonly base64: string }
  | { readonly is: 'refused'; readonly words: string }

const PieceSchema = z.lazy(() => z.object({ result: z.object({ blob: z.string().default('') }) }))
const RefusedSchema = z.lazy(() => z.object({ error: z.object({ message: z.string() }) }))

/**
 * Parses one line of etcd's snapshot stream, without its newline. An unrecognized line is treated as an error
 * message.
 */
export const parseSnapshotLine = (line: string): SnapshotLine => {
  const piece = jsonAs(PieceSchema, line)
  if (piece !== null) return { is: 'piece', base64: piece.result.blob }
  return { is: 'refused', words: etcdWords(jsonAs(RefusedSchema, line)?.error.message ?? line) }
}
