import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AUDIT_CHECKPOINT_RETENTION, TO_COORDINATOR_SCHEMAS } from '@drover/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { openAuditHashStore } from './audit-heads.ts'

const DAY_MS = 86_400_000
const headOf = (seq: number) => ({ seq, digest: String(seq).padStart(64, '0'), at: 1_800_000_000_000 })

const open = () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-heads-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'audit-heads.json')
  const lines: string[] = []
  const clock = { now: 0 }
  const log = (line: string): void => void lines.push(line)
  return { path, lines, clock, heads: openAuditHashStore(path, log, () => clock.now) }
}

it('each audit log hash is stored once, and the first of each day is always retained', async () => {
  const { heads, clock } = open()
  for (const seq of [1, 1, 2]) await heads.keep(headOf(seq))
  expect(await heads.read()).toEqual([headOf(1), headOf(2)])
  clock.now = DAY_MS
  for (let seq = 3; seq <= 50; seq += 1) await heads.keep(headOf(seq))
  const kept = (await heads.read()).map(({ seq }) => seq)
  expect([kept.slice(0, 3), kept.length]).toEqual([[1, 3, 19], 2 + AUDIT_CHECKPOINT_RETENTION.newest])
})

it('audit log hashes are kept for a year, and all of them fit in one message', async () => {
  const { heads, clock, path } = open()
  const year = Array.from({ length: AUDIT_CHECKPOINT_RETENTION.days }, (_, day) => ({
    ...headOf(day + 1),
    day,
  }))
  writeFileSync(path, JSON.stringify({ heads: year }))
  clock.now = AUDIT_CHECKPOINT_RETENTION.days * DAY_MS
  for (let seq = 1_000; seq < 1_040; seq += 1) await heads.keep(headOf(seq))
  const message = TO_COORDINATOR_SCHEMAS['audit.heads'].parse({ re: 'q', heads: await heads.read() })
  expect([message.heads[0]?.seq, message.heads.length]).toEqual([
    2,
    AUDIT_CHECKPOINT_RETENTION.days + AUDIT_CHECKPOINT_RETENTION.newest,
  ])
  expect(JSON.stringify(message).length).toBeLessThan(49_152)
})

it('a corrupt audit hash file is renamed to .damaged and a new one is started', async () => {
  const { heads, path, lines } = open()
  writeFileSync(path, '{"heads":[')
  await heads.keep(headOf(7))
  expect([await heads.read(), lines]).toEqual([
    [headOf(7)],
    [expect.stringContaining('audit-heads.json.damaged')],
  ])
})
