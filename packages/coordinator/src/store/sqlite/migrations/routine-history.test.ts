import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, it, onTestFinished } from 'vitest'
import { applyMigrations } from '../apply-migrations.ts'
import { openSqlite } from '../open.ts'

it("an earlier release's database loses the history of routine successes, and its file shrinks", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-routine-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'drover.db')
  const raw = new Database(file)
  applyMigrations(raw, 15)
  const insertOrder = raw.prepare(
    `INSERT INTO orders (id, run_id, kind, state, cluster, host_id, action_key, class, attempt, bytes, signature, created_at, ended_at)
     VALUES (?, ?, ?, json_object('kind', ?), 'home', 'h', '', 'prepare', 1, zeroblob(1000000), x'01', 1, 2)`,
  )
  const insertEvent = raw.prepare(
    "INSERT INTO event (at, host, run, said) VALUES (1, ?, ?, json_object('code', 'order.' || ?, 'args', json_object('kind', ?)))",
  )
  for (const [id, run, kind, state] of [
    ...[1, 2, 3, 4, 5].map((at) => [`routine-${String(at)}`, null, 'volume.backup', 'done']),
    ['failed', null, 'volume.backup', 'failed'],
    ['move', 'run-1', 'volume.backup', 'done'],
    ['requested', null, 'snapshot.take', 'done'],
  ]) {
    insertOrder.run(id, run, kind, state)
    insertEvent.run(id, run, state, kind)
  }
  raw.close()

  await using opened = await openSqlite(file, { now: 1 })
  const orders = await opened.db.selectFrom('orders').select('id').orderBy('id').execute()
  const events = await opened.db.selectFrom('event').select('host as id').orderBy('seq').execute()
  const kept = [{ id: 'failed' }, { id: 'move' }, { id: 'requested' }]
  expect([orders, events]).toEqual([kept, kept])
  expect(statSync(file).size + statSync(`${file}-wal`).size).toBeLessThan(4_000_000)
})
