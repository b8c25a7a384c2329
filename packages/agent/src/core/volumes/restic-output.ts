import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import { MIB } from '../disk-space.ts'
import { parseJsonAs } from '../json.ts'

const count = z.number().default(0)

/** A line of restic's JSON output, which leaves out zeros. */
export const ResticLineSchema = z.object({
  message_type: z.string().default(''),
  bytes_done: count,
  bytes_restored: count,
  bytes_skipped: count,
  total_bytes: count,
  snapshot_id: z.string().default(''),
  total_bytes_processed: count,
  data_added_packed: count,
  type: z.string().default(''),
  path: z.string().default(''),
  size: count,
  mtime: z.string().default(''),
})
export type ResticLine = z.infer<typeof ResticLineSchema>

export const describeProgress = ({
  bytes_done,
  bytes_restored,
  bytes_skipped,
  total_bytes,
}: ResticLine): string => {
  const megabytes = (bytes: number): string => String(Math.round(bytes / MIB))
  return `${megabytes(bytes_done + bytes_restored + bytes_skipped)}${total_bytes === 0 ? '' : ` of ${megabytes(total_bytes)}`} MB`
}

const ErrorLineSchema = z.object({
  message: z.string().optional(),
  item: z.string().optional(),
  error: z.object({ message: z.string().default('') }).optional(),
})

const messageIn = (line: string): string => {
  const { message, item, error } = parseJsonAs(ErrorLineSchema, line) ?? { message: line }
  return message ?? [item, error?.message].filter(Boolean).join(': ')
}

/**
 * Errors for a path that was deleted during the backup, or that changed its type, or whose parent folder did.
 * `readlink` errors aren't listed, because restic then stores a link without a target, which fails every
 * restore of that snapshot.
 */
const VANISHED_FILE_ERRORS = [
  /(?:^|: )(?:open|lstat|readdirent|xattr\.list) ITEM ?: (?:no such file or directory|not a directory|too many levels of symbolic links)$/,
  /(?:^|: )open ITEM: no such device or address$/,
  /" changed type, refusing to archive$/,
]

/**
 * Errors that follow a repair which dropped data of the previous snapshot from the index. restic then reads
 * that data from the volume again.
 */
const STORED_AGAIN = [
  /^parts of ITEM not found in the repository index; storing the file again$/,
  /(?:^|: )tree \w+ is not known; the repository could be damaged, run `repair index` to try to repair it$/,
]

/** Classifies a line of a backup's error output. After a `harmless` error, the snapshot is still complete. */
export const classifyBackupLine = (line: string): 'harmless' | 'error' | 'other' => {
  if (!line.includes('"message_type":"error"')) return 'other'
  const { item = '', error } = parseJsonAs(ErrorLineSchema, line) ?? {}
  // Replace the path before matching, because a pod can give its files names that look like errors.
  const message = error?.message.replaceAll(item, 'ITEM') ?? ''
  const isInsideVolume = item.lastIndexOf('/') > 0
  const patterns = isInsideVolume ? [...VANISHED_FILE_ERRORS, ...STORED_AGAIN] : STORED_AGAIN
  return patterns.some((pattern) => pattern.test(message)) ? 'harmless' : 'error'
}

const DAMAGE =
  /ciphertext verification failed|invalid data returned|hash does not match|wrong hash|not found in (?:repository|index)|unexpected EOF|too short/i

const OWNER_REFUSED = /lchown .*: operation not permitted/
const OWNER_ADVICE =
  "root can't set the owners of the files in this volume; if it is an NFS share, export it with no_root_squash until the restore is done"

/** Converts a failed restic's output to an error. It quotes two lines, because the last line is only a count. */
export const resticErrorOf = (stderr: string): DroverError => {
  const messages = stderr.trim().split('\n').map(messageIn)
  const text = `restic failed: ${messages.slice(-2).join('; ').slice(-600)}`
  if (/no space left on device/.test(stderr))
    return new DroverError('step.space', 'the disk is full', { evidence: stderr })
  if (OWNER_REFUSED.test(stderr)) return new DroverError('volume.failed', OWNER_ADVICE, { evidence: stderr })
  return new DroverError(DAMAGE.test(stderr) ? 'volume.damaged' : 'volume.failed', text, { evidence: stderr })
}
