import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const host = { copies: 4, usedBytes: 61_000_000, hasRelease: true, checkedAt: null, error: null }
const view = {
  only: [],
  exclude: ['node-3'],
  budgetBytes: null,
  hosts: [{ ...host, name: 'node-2', storesCoordinator: true, clusters: ['home'] }],
  missing: [{ cluster: 'edge', reason: 'there is no other host' }],
}
const answers = { 'GET /api/v1/backup-hosts': view, 'PUT /api/v1/backup-hosts': view }

it('`drover backup hosts` lists the holders, the settings and the backups without a copy', async () => {
  expect((await runCliCommand(['backup', 'hosts'], { answers })).said.out).toBe(
    `HOST    STORES               COPIES  SIZE     RELEASE  CHECKED
node-2  (coordinator), home  4       61.0 MB  yes      never

Excluded: node-3
Budget per host: 10 % of its disk, at most 5 GB
No host has the newest backup of edge: there is no other host
`,
  )
})

it.each([
  [['--exclude', 'a,b,c', '--budget', '1.5GB'], { exclude: ['a', 'b', 'c'], budgetBytes: 1.5e9 }],
  [['--only', 'a', '--budget', 'default'], { only: ['a'], budgetBytes: null }],
  [['--reset'], { only: [], exclude: [], budgetBytes: null }],
])('`drover backup hosts` with %j sends only those settings', async (words, body) => {
  expect((await runCliCommand(['backup', 'hosts', ...words], { answers })).bodies).toEqual([body])
})

it.each(['5', '0GB', '-1GB', 'lots'])('the budget %s is a usage error', async (budget) => {
  expect(await runCliCommand(['backup', 'hosts', `--budget=${budget}`])).toMatchObject({ code: 2, sent: [] })
})
