import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'
import { CliError } from '../../cli-error.ts'

const entry = { target: 'nas', cluster: 'home', id: null, at: 0, bytes: 2_000_000 }
const kept = { ...entry, snapshot: 'b', action: 'keep', reasons: ['last', 'daily'] }
const old = { ...entry, snapshot: 'a', action: 'remove', reasons: [] }

it('`drover backup prune` only previews with --keep-daily, and shows the reasons', async () => {
  const answers = { 'GET /api/v1/retention?daily=3&cluster=home': [kept, old] }
  const { said } = await runCliCommand(['backup', 'prune', 'home', '--keep-daily', '3'], { answers })
  expect(said.out).toMatch(
    / b .* keep +last, daily\n.* a .* remove +no rule keeps it\n\n.*Would remove 1 backup/,
  )
  expect(await runCliCommand(['backup', 'prune', '--keep-last', '1.5'])).toMatchObject({ code: 2, sent: [] })
})

it("an empty `drover backup prune` doesn't deny that volumes have backups", async () => {
  const { said } = await runCliCommand(['backup', 'prune'], { answers: { 'POST /api/v1/pruning': [] } })
  expect(said.out).toContain('No backups of snapshots or of the coordinator.')
  expect(said.err).toContain('To see them: drover get volumes -o wide\n')
})

it('`drover backup prune` fails with the cause if a target refuses', async () => {
  const answers = { 'POST /api/v1/pruning': [kept, { ...old, error: 'access denied' }] }
  const { code, said } = await runCliCommand(['backup', 'prune'], { answers })
  expect([code, said.err]).toEqual([1, expect.stringContaining('nas: access denied')])
})

it.each([[[]], [['home', '--dry-run']], [['home', '--keep-last', '1']]])(
  '`drover backup prune --end-grace-period` needs a cluster and has no preview: %j',
  async (args) => {
    const result = await runCliCommand(['backup', 'prune', ...args, '--end-grace-period'])
    expect(result).toMatchObject({ code: 2, sent: [] })
    expect(result.said.err).toContain('needs a cluster')
  },
)

it('`drover restore` shows the progress of a fetch, then asks again or gives the cause', async () => {
  const running = {
    cluster: 'home',
    snapshot: 'a',
    state: 'running',
    from: 'nas',
    bytes: 9e6,
    receivedBytes: 1e6,
    error: null,
  }
  const restoreUntil = (end: object) => {
    const polls = [running, { ...running, ...end }].map((own) => [{ ...running, snapshot: 'other' }, own])
    const errors = [
      new CliError(1, 'a backup is being fetched', { code: 'copy.fetching', subject: 'a' }),
      new CliError(1, 'the second request'),
    ]
    const answers = {
      'POST /api/v1/clusters/home/restoration': () => {
        throw errors.shift() ?? new Error('a third request')
      },
      'GET /api/v1/backup-fetches': () => polls.shift(),
    }
    return runCliCommand(['restore', 'home', '--latest'], { answers })
  }
  expect((await restoreUntil({ state: 'done' })).said.err).toMatch(
    /Fetching the backup a from nas.*\n.*second request/,
  )
  expect((await restoreUntil({ state: 'failed', error: 'nas: no mount' })).said.err).toContain(
    'nas: no mount',
  )
})
