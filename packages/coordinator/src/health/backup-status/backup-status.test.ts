import { ROUTES } from '@drover/protocol'
import { backupSeederOf, TEST_RECIPIENT } from '@drover/test/kit/coordinator/backup-locations.ts'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { enrolThreeServersAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { rememberDeletion } from '../../backups/snapshots/deleted-backups.ts'
import { commit } from '../../fleet/commit.ts'
import { hostCopyStateOf } from '../../backups/catalog/host-copy-state.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const { api, pass } = useHealth(fixture)
const seed = backupSeederOf(fixture)

const list = async (query = '', token = fixture.admin) =>
  ROUTES['backup-status.list'].response.parse(
    (await callApi(fixture.coordinator, `GET /api/v1/backup-status${query}`, { token })).json,
  )
const summary = async (query: string): Promise<readonly string[] | undefined> =>
  (await list(query))[0]?.summary.map(({ label, text }) => `${label}: ${text}`)

// node-1 runs the coordinator and the only server, and node-3 is no member.
beforeEach(async () => {
  await fixture.approve(
    await fixture.forecast(SMALL_SPEC.replace('{ select: { role: server } }', '{ names: [node-1] }')),
  )
  await fixture.until('done')
  const { context } = fixture.coordinator
  hostCopyStateOf(context.state).localHosts = new Set([seed.idOf('node-1')])
  const settings = [{ key: 'recovery-keys', value: [{ recipient: TEST_RECIPIENT, addedAt: 0, by: 'anna' }] }]
  await context.withLock(() => commit(context, { settings }))
})

it('the API and the metrics show where each backup is, and what a host or the site would cost', async () => {
  const remote = seed.backUp('home', { isRemote: true })
  const own = seed.backUp(null)
  seed.holder('node-2', [remote, own])
  await seed.drill('passed')
  await pass(600)
  seed.backUp('home')
  expect(await summary('?cluster=home')).toEqual([
    'Newest backup: 0 s old, on the coordinator.',
    'Location behind: node-2 has 1 backup, the newest 10 min old.',
    "If one host is lost: Losing node-1, which also runs the coordinator, would lose the last 10 min. This leaves out volumes that Drover doesn't know, because the claims can't be read.",
    expect.stringMatching(/^If the site is lost: .* everything\. .*`drover backup target add /),
    'Last proved restore: 10 min ago, read from coordinator, with 250 objects.',
  ])
  expect(
    (await list()).map(({ backups }) => backups.map(({ locations }) => locations.map(({ name }) => name))),
  ).toEqual([[['coordinator'], ['node-2']], [['coordinator', 'node-2']]])
  seed.target([remote], { error: 'it is full' })
  expect((await summary('?cluster=home'))?.join('\n')).toMatch(
    /target offsite: it is full.*the site would lose the last 10 min.*by hand/s,
  )
  expect((await api('GET /metrics')).text.split('\n')).toEqual(
    expect.arrayContaining([
      'drover_backup_locations{cluster="home"} 1',
      'drover_backup_locations{cluster=""} 2',
      'drover_backup_location_timestamp_seconds{cluster="",kind="s3"} 0',
      'drover_data_at_risk_seconds{cluster="home",loss="host"} 600',
      'drover_data_at_risk_seconds{cluster="",loss="site"} +Inf',
      'drover_restore_drill_result{cluster="home",outcome="passed"} 1',
      'drover_backup_target_failing{target="offsite"} 1',
    ]),
  )
})

it('a copy that no current recovery key opens is no protection against losing the coordinator', async () => {
  seed.holder(
    'node-2',
    [null, 'home'].map((owner) => seed.backUp(owner, { recipients: ['age1removed'] })),
  )
  expect((await list()).map(({ exposure }) => exposure?.host)).toMatchObject([
    { host: 'node-1', loses: 'everything', lacksKey: true },
    { host: 'node-1', loses: 'everything', lacksKey: true },
  ])
})

it("the copy of a deleted snapshot isn't listed while a target still holds it", async () => {
  const locked = seed.backUp('home', { isRemote: true })
  seed.target([locked])
  const { uid = '', snapshot } = locked.manifest.cluster ?? {}
  await rememberDeletion(fixture.coordinator.context, { uid, name: snapshot?.name ?? '' })
  expect(await list('?cluster=home')).toMatchObject([{ backups: [], newest: null }])
})

it("a token for one cluster sees no other cluster, host or error, and not the coordinator's backups", async () => {
  const all = ['home', 'other', null].map((owner) => seed.backUp(owner))
  seed.holder('node-3', all)
  seed.target(all, { error: 'clusters/other is locked' })
  await seed.drill('failed', { location: 'node-3', reason: 'node-3 sent another file' })
  await pass()
  const token = await fixture.coordinator.token('viewer', { cluster: 'home' })
  const seen = [await list('', token), await list('?only=coordinator', token)]
  expect(seen.map((one) => one.map(({ cluster }) => cluster))).toEqual([['home'], []])
  const other = await callApi(fixture.coordinator, 'GET /api/v1/backup-status?cluster=other', { token })
  expect(other.status).toBe(404)
  const { text } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home/conditions', { token })
  expect(JSON.stringify(seen) + text).toMatch(/^(?!.*(?:node-3|\/other|own-)).*DrillFailed/)
  expect(JSON.stringify(await list())).toMatch(/node-3.*\/other.*own-/)
})
