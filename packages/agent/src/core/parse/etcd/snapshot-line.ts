import * as z from 'zod'
import { etcdErrorMessage } from './gateway.ts'
import { parseJsonAs } from '../json.ts'

/** One line of the /v3/maintenance/snapshot stream: a base64 chunk of the snapshot, or an error. */
export type EtcdSnapshotStreamLine =
  | { readonly is: 'piece'; readonly base64: string }
  | { readonly is: 'refused'; readonly message: string }

const ChunkSchema = z.lazy(() => z.object({ result: z.object({ blob: z.string().default('') }) }))
const ErrorSchema = z.lazy(() => z.object({ error: z.object({ message: z.string() }) }))

/**
 * Parses one line of etcd's snapshot stream, without its newline. An unrecognized line is treated as an error
 * message.
 */
export const parseSnapshotLine = (line: string): EtcdSnapshotStreamLine => {
  const chunk = parseJsonAs(ChunkSchema, line)
  if (chunk !== null) return { is: 'piece', base64: chunk.result.blob }
  return { is: 'refused', message: etcdErrorMessage(parseJsonAs(ErrorSchema, line)?.error.message ?? line) }
}
