import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { OrderIdSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { JournalRecord } from '../core/journal-record.ts'
import { parseJournalName, journalFileName, openJournal, readJournal } from './journal.ts'
import { encodeRecord, decodeRecords } from './journal-encoding.ts'

const fixture = { folder: '' }
const ID = { order: OrderIdSchema.parse('ord-aaaaaaaaaaaaaaaa'), attempt: 2 }
const RECORDS: readonly JournalRecord[] = [
  { type: 'RECEIVED', order: 'b3JkZXI', signature: 'c2ln', at: 5 },
  { type: 'CHECKED', outcome: 'needed', said: 'it is missing' },
  { type: 'APPLYING', notes: { entries: ['ä', 1, null] } },
  { type: 'APPLIED', receipt: null },
  { type: 'DONE', result: { bytes: 1 }, recovered: false, elapsedMs: 3 },
  { type: 'ACKED' },
]
const BYTES = Buffer.concat(RECORDS.map(encodeRecord))

beforeAll(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-journal-'))
})
afterAll(() => rmSync(fixture.folder, { recursive: true }))

describe('journal encoding', () => {
  it('encodes a record as length, crc32, type and JSON', () => {
    const bytes = encodeRecord({ type: 'ACKED' })
    expect(bytes.readUInt32BE(0)).toBe(3)
    expect([...bytes.subarray(8)]).toEqual([11, 0x7b, 0x7d])
  })

  it('decodes a journal truncated at any byte to its complete records, without an error', () => {
    const ends = RECORDS.map(
      (_, index) => Buffer.concat(RECORDS.slice(0, index + 1).map(encodeRecord)).length,
    )
    for (let length = 0; length <= BYTES.length; length += 1) {
      const whole = ends.filter((end) => end <= length).length
      expect(decodeRecords(BYTES.subarray(0, length))).toEqual({
        records: RECORDS.slice(0, whole),
        end: ends[whole - 1] ?? 0,
        corrupt: null,
      })
    }
  })

  it('a changed byte marks a journal as corrupt, except in the last record, which is just dropped', () => {
    const last = BYTES.length - encodeRecord({ type: 'ACKED' }).length
    for (let at = 0; at < BYTES.length; at += 1) {
      const changed = Buffer.from(BYTES)
      changed[at] = (changed[at] ?? 0) ^ 0x41
      const read = decodeRecords(changed)
      expect(read.records).toEqual(RECORDS.slice(0, read.records.length))
      expect({ at, refused: read.corrupt !== null }).toEqual({ at, refused: at < last })
    }
  })

  it('a journal with a record of an unknown type is reported as corrupt', () => {
    const trailing = encodeRecord({ type: 'ACKED' })
    const whole = Buffer.concat([encodeRecord({ type: 'CHECKED', outcome: 'needed', said: '' }), trailing])
    const body = Buffer.from(whole.subarray(8, whole.length - trailing.length))
    body[0] = 99
    expect(decodeRecords(encodeUnknown(body)).corrupt).toBe('unknown record at byte 0')
  })
})

const encodeUnknown = (body: Buffer): Buffer => {
  const model = encodeRecord({ type: 'ACKED' })
  const head = Buffer.alloc(8)
  head.writeUInt32BE(body.length, 0)
  head.writeUInt32BE(crcOf(body), 4)
  expect(model.readUInt32BE(4)).toBe(crcOf(model.subarray(8)))
  return Buffer.concat([head, body])
}

/** A separate CRC-32 (IEEE 802.3) implementation, so that the file format isn't checked against itself. */
const crcOf = (bytes: Uint8Array): number => {
  let crc = 0xffffffff
  for (const byte of bytes) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? (crc >>> 1) ^ 0xedb88320 : crc >>> 1
  }
  return (crc ^ 0xffffffff) >>> 0
}

describe('journal files', () => {
  it('a journal is a root-only file and calls its test hook before and after each write', () => {
    const hookCalls: string[] = []
    const journal = openJournal(join(fixture.folder, 'one'), ID, (when, record) =>
      hookCalls.push(`${when} ${record.type}`),
    )
    for (const record of RECORDS.slice(0, 2)) journal.append(record)
    journal.close()
    expect(hookCalls).toEqual(['before RECEIVED', 'after RECEIVED', 'before CHECKED', 'after CHECKED'])
    expect(statSync(journal.path).mode & 0o777).toBe(0o600)
    expect(statSync(join(fixture.folder, 'one')).mode & 0o777).toBe(0o700)
    expect(readJournal(journal.path)).toEqual(RECORDS.slice(0, 2))
  })

  it('opening a journal truncates a partly written last record and appends after the complete ones', () => {
    const path = join(fixture.folder, journalFileName(ID))
    writeFileSync(path, BYTES.subarray(0, BYTES.length - 2))
    const journal = openJournal(fixture.folder, ID)
    expect(journal.records()).toEqual(RECORDS.slice(0, -1))
    journal.append({ type: 'ACKED' })
    journal.close()
    expect(readFileSync(path).equals(BYTES)).toBe(true)
  })

  it('rejects a journal that is corrupt in the middle and leaves it unchanged', () => {
    const path = join(fixture.folder, journalFileName(ID))
    const broken = Buffer.from(BYTES)
    broken[20] = (broken[20] ?? 0) ^ 1
    writeFileSync(path, broken)
    expect(() => openJournal(fixture.folder, ID)).toThrow(expect.objectContaining({ code: 'step.journal' }))
    expect(() => readJournal(path)).toThrow('broken record at byte 0')
    expect(readFileSync(path).equals(broken)).toBe(true)
  })

  it("a journal that can't be opened or read throws an error with code step.journal", () => {
    const path = join(fixture.folder, 'file')
    writeFileSync(path, '')
    expect(() => openJournal(path, ID)).toThrow(expect.objectContaining({ code: 'step.journal' }))
    expect(() => readJournal(join(fixture.folder, 'nothing'))).toThrow(
      expect.objectContaining({ code: 'step.journal' }),
    )
  })

  it("parseJournalName returns a journal file's order id and attempt, and null for other files", () => {
    expect(parseJournalName(journalFileName(ID))).toEqual(ID)
    for (const name of [
      'ord-aaaaaaaaaaaaaaaa-0.jnl',
      'ord-aaaaaaaaaaaaaaaa-2.said',
      'ord-AAAAAAAAAAAAAAAA-2.jnl',
      '../x.jnl',
    ])
      expect(parseJournalName(name)).toBeNull()
  })

  it('does not leak a file descriptor when the journal cannot be opened', () => {
    const id = { order: ID.order, attempt: 77 }
    const path = `${fixture.folder}/${journalFileName(id)}`
    writeFileSync(path, '')
    truncateSync(path, 3 * 2 ** 30)
    expect(() => openJournal(fixture.folder, id)).toThrow("can't be opened")
    const open = readdirSync('/proc/self/fd').filter(
      (fd) => existsSync(`/proc/self/fd/${fd}`) && readlinkSync(`/proc/self/fd/${fd}`) === path,
    )
    expect(open).toEqual([])
    rmSync(path)
  })
})
