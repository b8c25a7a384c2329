import Database from 'better-sqlite3'
import { expect, it, onTestFinished } from 'vitest'
import { PAUSED_BY_SHUTDOWN } from '../../../core/run/run.ts'
import { MIGRATIONS } from './index.ts'

const SUPERSEDED = { kind: 'superseded', by: 'run-1' }
const DONE = { kind: 'done' }
const INTERRUPTED = ['reboot', { hosts: [], interruptedRun: 'run-0' }] as const

type Stored = {
  /** The kind and state of each run, oldest first. Only a running one is open. */
  readonly runs: readonly (readonly [string, { readonly kind: string }])[]
  readonly request?: readonly [string, object]
  readonly setting?: readonly [string, object]
}

/** Returns the open runs after the migration, with their state and its cause. */
const migrate = ({ runs, request, setting }: Stored): unknown[] => {
  const raw = new Database(':memory:').exec(`${MIGRATIONS.slice(0, 14).join(';')}; PRAGMA foreign_keys = OFF`)
  onTestFinished(() => void raw.close())
  raw
    .prepare(
      "INSERT INTO cluster (name, uid, revision, spec, settled, created_at, spec_run) VALUES ('home', 'home.1', 1, '{}', '{}', 0, ?)",
    )
    .run(`run-${String(runs.findLastIndex(([kind]) => kind === 'spec'))}`)
  const insertRun = raw.prepare(
    "INSERT INTO run (id, cluster, cluster_uid, forecast_id, kind, state, spent, approved_by, started_at, ended_at) VALUES (?, 'home', 'home.1', '', ?, ?, '{}', '', 1, ?)",
  )
  for (const [at, [kind, state]] of runs.entries())
    insertRun.run(`run-${String(at)}`, kind, JSON.stringify(state), state.kind === 'running' ? null : 1)
  if (request !== undefined)
    raw
      .prepare(
        "INSERT INTO request (id, cluster, kind, params, asked_by, asked_at, state) VALUES ('req', 'home', ?, ?, '', 1, 'open')",
      )
      .run(request[0], JSON.stringify(request[1]))
  if (setting !== undefined)
    raw.prepare('INSERT INTO setting (key, value) VALUES (?, ?)').run(setting[0], JSON.stringify(setting[1]))
  raw.exec(MIGRATIONS[14] ?? '')
  return raw
    .prepare(
      "SELECT concat_ws(' ', id, state ->> 'kind', state ->> 'cause', state ->> '$.said.args.run', changed_hosts) FROM run WHERE ended_at IS NULL ORDER BY id",
    )
    .pluck()
    .all()
}

const SET_ASIDE = ['spec', PAUSED_BY_SHUTDOWN] as const
const REBOOT = ['reboot', SUPERSEDED] as const

it.each<[string, Stored, string[]]>([
  [
    'a run that a shutdown has set aside',
    { runs: [SET_ASIDE, ['shutdown', { kind: 'running' }]] },
    ['run-0 paused shutdown', 'run-1 running'],
  ],
  ['no such run that has a successor', { runs: [SET_ASIDE, ['shutdown', DONE], ['spec', DONE]] }, []],
  ['an interrupted reboot', { runs: [REBOOT, ['spec', DONE]], request: INTERRUPTED }, ['run-0 waiting []']],
  ['no reboot that was replaced', { runs: [REBOOT, ['spec', DONE]] }, []],
  [
    'an interrupted reboot after a failure, stopped',
    { runs: [REBOOT, ['spec', { kind: 'failed' }]], request: INTERRUPTED },
    ['run-0 asking run-1 []'],
  ],
  [
    'an interrupted reboot of a cluster that is off, paused',
    { runs: [REBOOT, ['shutdown', DONE]], request: INTERRUPTED, setting: ['shutdown/home.1', {}] },
    ['run-0 paused shutdown []'],
  ],
  [
    'an interrupted reboot in a restored database, paused',
    { runs: [REBOOT, ['spec', DONE]], request: INTERRUPTED, setting: ['restore', { confirmed: null }] },
    ['run-0 paused database-restore []'],
  ],
  [
    'the run of an unfinished recovery',
    {
      runs: [
        ['spec', SUPERSEDED],
        ['drain', DONE],
      ],
      request: ['recover', {}],
    },
    ['run-0 waiting []'],
  ],
])('schema 15 opens %s', (_title, stored, open) => {
  expect(migrate(stored)).toEqual(open)
})
