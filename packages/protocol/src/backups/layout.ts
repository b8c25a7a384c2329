import * as z from 'zod'

/**
 * Backups are encrypted in chunks called frames. This is the plaintext size of every frame except the last,
 * which holds the remainder.
 */
export const BACKUP_FRAME_BYTES = 1_048_576
/** The size of the authentication tag that encryption adds to each frame. */
export const BACKUP_TAG_BYTES = 16
export const MAX_BACKUP_HEADER_BYTES = 4096

/**
 * The layout of an encrypted backup, in bytes: a header followed by frames, each `BACKUP_TAG_BYTES` longer
 * than its plaintext.
 */
export type BackupLayout = {
  readonly head: number
  readonly bytes: number
  readonly frames: number
  readonly total: number
}

/**
 * Computes the layout for a plaintext size. Empty input still gets one frame, so that the end of the file is
 * authenticated.
 */
export const backupLayout = (head: number, bytes: number): BackupLayout => {
  const frames = Math.max(1, Math.ceil(bytes / BACKUP_FRAME_BYTES))
  return { head, bytes, frames, total: head + bytes + frames * BACKUP_TAG_BYTES }
}

/** A frame's offset in the encrypted backup (`at`) and in the plaintext (`from`), and its plaintext length. */
type BackupFrame = {
  readonly index: number
  readonly at: number
  readonly from: number
  readonly plain: number
}

/** Locates a frame by index. Throws RangeError if the backup has no such frame. */
export const backupFrameAt = ({ head, bytes, frames }: BackupLayout, index: number): BackupFrame => {
  if (!Number.isInteger(index) || index < 0 || index >= frames)
    throw new RangeError('the copy has no such frame')
  const from = index * BACKUP_FRAME_BYTES
  return {
    index,
    at: head + index * (BACKUP_FRAME_BYTES + BACKUP_TAG_BYTES),
    from,
    plain: Math.min(BACKUP_FRAME_BYTES, bytes - from),
  }
}

/** Returns the index of the frame that contains a byte offset, clamped to the first and last frame. */
export const frameIndexAtOffset = ({ head, frames }: BackupLayout, offset: number): number =>
  Math.min(frames - 1, Math.max(0, Math.floor((offset - head) / (BACKUP_FRAME_BYTES + BACKUP_TAG_BYTES))))

/**
 * The coordinator's status for a backup upload: the bytes received, and whether the backup is complete and
 * verified.
 */
export const BackupUploadStatusSchema = z.strictObject({
  bytes: z.int().min(0),
  total: z.int().min(0),
  whole: z.boolean(),
})
export type BackupUploadStatus = z.infer<typeof BackupUploadStatusSchema>

const RANGE = /^bytes (\d{1,15})-(\d{1,15})\/(\d{1,15})$/

/** Formats the Content-Range header for an upload from an offset to the end. */
export const formatContentRange = (from: number, total: number): string =>
  `bytes ${String(from)}-${String(total - 1)}/${String(total)}`

/** Parses a Content-Range header. Returns null unless the range extends to the end of the file. */
export const parseContentRange = (text: string): { readonly from: number; readonly total: number } | null => {
  const [, from = NaN, last = NaN, total = NaN] = (RANGE.exec(text) ?? []).map(Number)
  return from <= last && last === total - 1 ? { from, total } : null
}
