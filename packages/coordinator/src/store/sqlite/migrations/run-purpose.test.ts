import Database from 'better-sqlite3'
import { expect, it, onTestFinished } from 'vitest'
import { MIGRATIONS } from './index.ts'

const ROLLOUT = `ro-${'a'.repeat(16)}`

it("schema 10 recognizes older runs, and doesn't take a drain for a cancelled run's completion", () => {
  const raw = new Database(':memory:').exec(`${MIGRATIONS.slice(0, 9).join(';')}; PRAGMA foreign_keys = OFF`)
  onTestFinished(() => void raw.close())
  raw.exec(
    "INSERT INTO cluster (name, revision, spec, settled, created_at) VALUES ('home', 1, '{}', '{}', 0)",
  )
  const runs = [
    ['repair in the spec', 'done', 'etcd.remove'],
    [`anna (rollout ${ROLLOUT})`, 'cancelled', 'node.drain'],
    ['anna', 'done', 'node.drain'],
    ['anna', 'done', 'host.reboot'],
  ]
  for (const [at, [by, state, step]] of runs.entries()) {
    raw
      .prepare(
        "INSERT INTO run (id, cluster, forecast_id, state, spent, approved_by, started_at, ended_at) VALUES (?, 'home', '', ?, '{}', ?, ?, 9)",
      )
      .run(`run-${String(at)}`, JSON.stringify({ kind: state }), by, at)
    raw
      .prepare(
        `INSERT INTO orders (id, run_id, cluster, host_id, kind, action_key, class, attempt, state, bytes, signature, created_at, ended_at)
        VALUES (?, ?, 'home', '', ?, '', 'disrupt', 1, '{}', x'', x'', 0, 1)`,
      )
      .run(String(at), `run-${String(at)}`, step)
  }
  raw.exec(MIGRATIONS[9] ?? '')
  expect(raw.prepare("SELECT kind || ' ' || origin FROM run ORDER BY id").pluck().all()).toEqual([
    'spec repair',
    `spec rollout/${ROLLOUT}`,
    'drain user',
    'reboot user',
  ])
  expect(raw.prepare('SELECT spec_run FROM cluster').pluck().get()).toBe('run-1')
})
