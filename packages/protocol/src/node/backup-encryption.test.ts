import { createHash, randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { backupFrameAt, BACKUP_FRAME_BYTES, BACKUP_TAG_BYTES } from '../backups/layout.ts'
import type { Snapshot } from '../backups/snapshot.ts'
import { STEPS } from '../steps/index.ts'
import {
  encodeBackupHeader,
  createBackupDecryptor,
  createBackupEncryptor,
  parseBackupHeader,
} from './backup-encryption.ts'

const KEY = new Uint8Array(randomBytes(32))
const PLAIN = new Uint8Array(randomBytes(2 * BACKUP_FRAME_BYTES + 1000))
const snapshotOf = (plain: Uint8Array): Snapshot => ({
  ...STEPS['snapshot.copy'].example.snapshot,
  bytes: plain.length,
  sha256: createHash('sha256').update(plain).digest('hex'),
})
const SNAPSHOT = snapshotOf(PLAIN)

const sealed = (plain: Uint8Array, key = KEY, snapshot = snapshotOf(plain)): Buffer => {
  const { head, layout, seal } = createBackupEncryptor(snapshot, key)
  return Buffer.concat([
    head,
    ...Array.from({ length: layout.frames }, (_, index) =>
      seal(index, plain.subarray(index * BACKUP_FRAME_BYTES, (index + 1) * BACKUP_FRAME_BYTES)),
    ),
  ])
}

/** Decrypts a backup frame by frame, stopping at the first failure. */
const opened = (backup: Uint8Array, key = KEY): { ok: boolean; plain: Buffer } => {
  const opener = createBackupDecryptor(backup, key)
  if (opener === null || backup.length !== opener.layout.total) return { ok: false, plain: Buffer.alloc(0) }
  const parts: Uint8Array[] = []
  for (let index = 0; index < opener.layout.frames; index += 1) {
    const { at, plain } = backupFrameAt(opener.layout, index)
    const frame = opener.open(index, backup.subarray(at, at + plain + BACKUP_TAG_BYTES))
    if (frame === null) return { ok: false, plain: Buffer.concat(parts) }
    parts.push(frame)
  }
  return { ok: true, plain: Buffer.concat(parts) }
}

describe('an encrypted backup', () => {
  it.each([0, 1, BACKUP_FRAME_BYTES - 1, BACKUP_FRAME_BYTES, BACKUP_FRAME_BYTES + 1, PLAIN.length])(
    'a backup of %i bytes decrypts to the original, and has the length that its layout predicts',
    (length) => {
      const plain = PLAIN.subarray(0, length)
      const backup = sealed(plain)
      expect(backup.length).toBe(createBackupEncryptor(snapshotOf(plain), KEY).layout.total)
      const { ok, plain: back } = opened(backup)
      expect([ok, back.equals(plain)]).toEqual([true, true])
    },
  )

  it('an encrypted backup starts with a one-line metadata header and contains no other plaintext', () => {
    const backup = sealed(PLAIN)
    expect(backup.subarray(0, backup.indexOf(10)).toString()).toMatch(
      /^drover-snapshot-1 \{.*"cluster":"home".*\}$/,
    )
    expect(parseBackupHeader(backup)).toEqual({
      snapshot: SNAPSHOT,
      length: encodeBackupHeader(SNAPSHOT).length,
    })
    expect(backup.includes(Buffer.from(PLAIN.subarray(0, 32)))).toBe(false)
  })

  it('encrypting a snapshot twice gives the same bytes, so that an interrupted upload can resume', () => {
    expect(sealed(PLAIN).equals(sealed(PLAIN))).toBe(true)
  })

  it('the same data encrypts differently for two different snapshots', () => {
    const other = { ...SNAPSHOT, name: 'other' }
    const frame = PLAIN.subarray(0, BACKUP_FRAME_BYTES)
    expect(
      Buffer.from(createBackupEncryptor(SNAPSHOT, KEY).seal(0, frame)).equals(
        createBackupEncryptor(other, KEY).seal(0, frame),
      ),
    ).toBe(false)
  })
})

describe('backup tamper detection', () => {
  const backup = sealed(PLAIN)
  const head = encodeBackupHeader(SNAPSHOT).length
  const frame = BACKUP_FRAME_BYTES + BACKUP_TAG_BYTES
  const flipped = (at: number): Buffer =>
    Buffer.from(backup.map((byte, offset) => (offset === at ? byte ^ 1 : byte)))
  const renamed = (from: string, to: string): Buffer =>
    Buffer.concat([Buffer.from(backup.subarray(0, head).toString().replace(from, to)), backup.subarray(head)])
  const part = (from: number, to: number): Buffer => backup.subarray(head + from * frame, head + to * frame)

  it.each<[string, Buffer]>([
    ['cut off by a byte', backup.subarray(0, -1)],
    ['cut off by a frame', backup.subarray(0, head + 2 * frame)],
    ['longer than it was', Buffer.concat([backup, Buffer.alloc(1)])],
    ['with a bit of a frame flipped', flipped(head + frame + 5)],
    ['with a bit of a tag flipped', flipped(head + BACKUP_FRAME_BYTES + 3)],
    ['with a bit of the last frame flipped', flipped(backup.length - 1)],
    [
      'with two frames exchanged',
      Buffer.concat([backup.subarray(0, head), part(1, 2), part(0, 1), backup.subarray(head + 2 * frame)]),
    ],
    [
      'with one frame twice',
      Buffer.concat([backup.subarray(0, head), part(0, 1), part(0, 1), backup.subarray(head + 2 * frame)]),
    ],
    ['whose head names another cluster', renamed('"cluster":"home"', '"cluster":"hole"')],
    ['whose head names another snapshot', renamed('"name":"manual-a', '"name":"manual-b')],
    ['whose head names another time', renamed('"at":1767225600000', '"at":1767225600001')],
    ['whose head is no head', Buffer.concat([Buffer.from('x'), backup.subarray(1)])],
    ['that is empty', Buffer.alloc(0)],
  ])('decryption fails for a backup %s', (_what, changed) => {
    expect(opened(changed).ok).toBe(false)
  })

  it("decrypting a backup fails with another cluster's key", () => {
    expect(opened(backup, new Uint8Array(randomBytes(32))).ok).toBe(false)
  })

  it('decryption fails for a truncated backup, even if its header is rewritten to the new length', () => {
    const short = snapshotOf(PLAIN.subarray(0, 2 * BACKUP_FRAME_BYTES))
    const cut = Buffer.concat([encodeBackupHeader(short), part(0, 2)])
    expect(opened(cut).ok).toBe(false)
  })
})

it('parseBackupHeader rejects a header that is too long or truncated', () => {
  expect(parseBackupHeader(encodeBackupHeader(SNAPSHOT).subarray(0, -1))).toBeNull()
  expect(parseBackupHeader(Buffer.alloc(10_000, 'a'))).toBeNull()
  expect(parseBackupHeader(Buffer.from('drover-snapshot-1 {}\n'))).toBeNull()
})
