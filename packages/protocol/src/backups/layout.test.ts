import { expect, it } from 'vitest'
import {
  BACKUP_FRAME_BYTES,
  BACKUP_TAG_BYTES,
  backupFrameAt,
  backupLayout,
  formatContentRange,
  frameIndexAtOffset,
  parseContentRange,
} from './layout.ts'

const HEAD = 300
const FULL = BACKUP_FRAME_BYTES + BACKUP_TAG_BYTES

it('the frames of an encrypted backup are contiguous from the header to the end of the file', () => {
  for (const bytes of [0, 1, BACKUP_FRAME_BYTES, BACKUP_FRAME_BYTES + 1, 5 * BACKUP_FRAME_BYTES]) {
    const layout = backupLayout(HEAD, bytes)
    const frames = Array.from({ length: layout.frames }, (_, index) => backupFrameAt(layout, index))
    let at = HEAD
    let from = 0
    for (const frame of frames) {
      expect([frame.at, frame.from]).toEqual([at, from])
      at += frame.plain + BACKUP_TAG_BYTES
      from += frame.plain
    }
    expect([at, from]).toEqual([layout.total, bytes])
  }
})

it('frameIndexAtOffset returns the backup frame that contains a byte offset', () => {
  const layout = backupLayout(HEAD, 2 * BACKUP_FRAME_BYTES + 5)
  const offsets = [0, HEAD, HEAD + FULL - 1, HEAD + FULL, HEAD + 2 * FULL, layout.total - 1, layout.total]
  expect(offsets.map((offset) => frameIndexAtOffset(layout, offset))).toEqual([0, 0, 0, 1, 2, 2, 2])
})

it('backupFrameAt throws a RangeError for a frame index that is out of range', () => {
  const layout = backupLayout(HEAD, 10)
  for (const index of [-1, 1, 0.5]) expect(() => backupFrameAt(layout, index)).toThrow(RangeError)
})

it('parseContentRange accepts a range only if it extends to the end of the file', () => {
  expect(parseContentRange(formatContentRange(5, 10))).toEqual({ from: 5, total: 10 })
  for (const text of [
    '',
    'bytes 5-8/10',
    'bytes 5-9/*',
    'bytes */10',
    'bytes -1-9/10',
    'bytes 10-9/10',
    'items 5-9/10',
    'bytes 5-9/10, 0-1/10',
  ])
    expect(parseContentRange(text)).toBeNull()
})
