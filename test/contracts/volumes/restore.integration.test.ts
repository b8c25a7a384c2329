import { CAPABILITY_FLOOR } from '@drover/protocol'
import { beforeEach, expect, it } from 'vitest'
import { callApi, type TestResponse } from '../../kit/coordinator/call-api.ts'
import { runStateOf, SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { restartAsTakeover } from '../../kit/coordinator/restore-backup.ts'
import { planFindingsOf } from '../../kit/coordinator/use-backups.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { volumeParamsFor } from '../../../packages/coordinator/src/backups/volumes/volume-items.ts'

const site = useVolumeSite()
const { fixture, api, runUntil } = site
const RESTORE = 'POST /api/v1/clusters/home/volumes/restore'

const steps = () => fixture.ledger().filter((line) => /volume\.(?:restore|bind|load)/.test(line))
const paramsOf = (wanted: string) =>
  fixture.site.hosts.flatMap(({ ledger }) =>
    ledger.filter(({ kind }) => kind === wanted).map(({ params }) => params),
  )
const untilRun = (state: string) => runUntil(() => runStateOf(fixture.coordinator) === state)
const start = async (body: object) => String((await fixture.approve(await api(RESTORE, body))).json.id)
const codesOf = (plan: TestResponse) => planFindingsOf(plan).map(({ code }) => code)

beforeEach(async () => {
  site.setClaim(buildClaim('files'))
  await site.apply('volumeBackups: { claims: [{ name: data, mode: dump, dump: dump, restore: load }] }')
  await runUntil(async () => (await site.list()).volumes.every(({ state }) => state === 'saved'))
})

it('verifies all volumes and loads all dumps before it replaces a claim', async () => {
  const kinds = new Map<string, string>()
  site.before = ({ kind, id }) => /restore|bind|load/.test(kind) && kinds.set(id, kind.slice(7))
  await start({ namespace: 'shop' })
  await untilRun('done')
  expect([...kinds.values()]).toEqual(['restore', 'restore', 'load', 'bind', 'bind'])
  expect(paramsOf('volume.bind')).toMatchObject([
    { claim: { name: 'data' }, node: 'node-2', replaces: true, empty: false },
    { claim: { name: 'files' }, empty: false },
  ])
  expect(paramsOf('volume.load')).toMatchObject([{ load: { command: 'load' }, isolated: { node: 'node-2' } }])
})

it('after a failed load, only the claims that had lost their files have a new volume', async () => {
  fixture.site.hosts[0].script = ({ kind }) => (kind === 'volume.load' ? { code: 'volume.load' } : null)
  await start({ namespace: 'shop' })
  await untilRun('asking')
  expect(paramsOf('volume.bind')).toEqual([])
  const { volume } = buildClaim('files')
  site.setClaim(buildClaim('files', { volume: { ...volume, local: { ...volume.local, node: 'gone' } } }))
  fixture.coordinator.clock.advance(1)
  await start({ namespace: 'shop' })
  await untilRun('asking')
  expect(paramsOf('volume.bind')).toMatchObject([{ claim: { name: 'files' } }])
})

it('a restore is refused while the server has an older Drover agent', async () => {
  site.setCapability('node-1', CAPABILITY_FLOOR - 1)
  const plan = await api(RESTORE, { claims: ['shop/data'] })
  expect(codesOf(plan)).toContain('finding.old-agents')
  expect((await fixture.approve(plan)).json).toMatchObject({ code: 'forecast.fatal' })
  expect(steps()).toEqual([])
})

it('asks for isolated loads also while no server is connected', async () => {
  const { context, hub } = fixture.coordinator
  for (const { nodeId } of hub.sessions()) hub.disconnect(nodeId)
  const [cluster] = context.state.clusters.values()
  expect(await volumeParamsFor(context, cluster, [])).toMatchObject({ isolatesLoads: true })
})

it('takes a snapshot once the claims have their new volumes', async () => {
  await start({ claims: ['shop/files'] })
  await untilRun('done')
  expect(fixture.ledger().filter((line) => /bind|snapshot\.take/.test(line))).toEqual([
    'node-1 volume.bind',
    'node-1 snapshot.take',
  ])
})

it('restores beside the original and onto another host, without the labels that select the original', async () => {
  await start({ claims: ['shop/data'], as: 'copy', onto: 'node-1' })
  await untilRun('done')
  expect(steps()).toEqual(['node-1 volume.restore', 'node-1 volume.bind'])
  expect(paramsOf('volume.bind')).toMatchObject([
    { claim: { name: 'copy' }, replaces: false, node: 'node-1' },
  ])
  expect(paramsOf('volume.bind')).toHaveProperty('0.claim.labels', {})
})

it('refuses what it cannot restore, and anyone but an admin', async () => {
  const cases = [
    [{ claims: ['shop/typo'] }, 'no claim called shop/typo'],
    [{ claims: ['shop/data'], backup: '00000000' }, 'has no backup 00000000'],
    [{ claims: ['shop/data'], as: 'files' }, 'shop/files exists'],
    [{ claims: ['shop/data'], onto: 'node-9' }, "node-9 isn't a host"],
    [{ namespace: 'shop', as: 'copy' }, 'for one claim only'],
    [{ claims: ['shop/data'], partial: 'files' }, 'no restore of shop/data has left a claim called files'],
    [{ namespace: 'shop', partial: 'files' }, 'for one claim'],
    [{ lost: true }, 'no lost claim has a backup'],
    [{ claims: ['../etc'] }, 'NAMESPACE/CLAIM'],
  ]
  for (const [body, message] of cases) expect((await api(RESTORE, body)).text).toContain(message)
  const token = await fixture.coordinator.token('operator')
  expect((await callApi(fixture.coordinator, RESTORE, { token, body: {} })).status).toBe(403)
  site.setClaim(buildClaim('files', { barePod: 'debug' }))
  fixture.coordinator.clock.advance(1)
  expect(codesOf(await api(RESTORE, { claims: ['shop/files'] }))).toContain('finding.volume-not-restorable')
})

it("doesn't back up a volume whose host has left, and restores it onto another", async () => {
  const { volume } = buildClaim('files')
  site.setClaim(buildClaim('files', { volume: { ...volume, local: { ...volume.local, node: 'gone' } } }))
  await site.backUp()
  expect(await site.volume('files')).toMatchObject({ state: 'lost', backups: [{ host: 'node-2' }] })
  expect(await site.findings()).toEqual(['asks finding.volumes-to-restore'])
  await start({ lost: true })
  expect(await site.findings()).toEqual([])
  await untilRun('done')
  expect(paramsOf('volume.bind')).toMatchObject([{ claim: { name: 'files' } }])
})

it('a cancellation before the data is verified replaces no claim, and backups go on', async () => {
  fixture.site.hosts[1].script = ({ kind }) => (kind === 'volume.restore' ? { code: 'volume.damaged' } : null)
  const run = await start({ claims: ['shop/files'] })
  await runUntil(() => steps().length > 0)
  expect((await api('DELETE /api/v1/clusters/home/volumes/shop/files/backups')).status).toBe(409)
  await api(`POST /api/v1/runs/${run}/cancel`, {})
  await untilRun('cancelled')
  expect((await site.backUp()).backups).toHaveLength(2)
  expect(paramsOf('volume.bind')).toEqual([])
})

it('can be resumed after a takeover, without repeating a step', async () => {
  const run = await start({ claims: ['shop/data'] })
  await runUntil(() => steps().includes('node-1 volume.load'))
  await site.restart(restartAsTakeover)
  await runUntil(async () => (await site.drover('recovery confirm --yes')).code === 0)
  await api(`POST /api/v1/runs/${run}/resume`, {})
  await untilRun('done')
  expect(steps()).toEqual(['node-1 volume.load', 'node-1 volume.bind', 'node-2 volume.restore'])
})

it('no backup starts during a drain, and discarding claims names the age of their backups', async () => {
  const removal = await api('POST /api/v1/clusters/home/forecast', {
    spec: SMALL_SPEC.replace(/^agents:.*\n/m, ''),
    discardClaims: ['shop/data', 'shop/files'],
  })
  const ages = planFindingsOf(removal).find(({ code }) => code === 'finding.volume-backup-ages')
  expect(ages.args.ages).toMatch(/^shop\/data \(backed up .* ago\), shop\/files \(backed up .* ago\)$/)
  await fixture.approve(await api('POST /api/v1/clusters/home/drain', { hosts: ['node-2'] }))
  const refused = await api('POST /api/v1/clusters/home/volumes/backup', {})
  expect([refused.status, refused.text]).toEqual([409, expect.stringContaining('a run is changing home')])
})

it("a long restore holds the backups of its own claim and its host's, and no others", async () => {
  await site.apply('volumeBackups: { claims: [{ name: data, mode: dump, dump: dump, restore: load }] }')
  site.hanging = { kind: 'volume.restore', detail: () => 'restoring' }
  const run = await start({ claims: ['shop/files'] })
  const volumeOf = async (claim: string) => (await site.list()).volumes.find(({ name }) => name === claim)
  const before = (await volumeOf('shop/data'))?.backups[0]?.id
  expect((await api('POST /api/v1/clusters/home/volumes/backup', {})).status).toBeLessThan(300)
  await runUntil(async () => (await volumeOf('shop/data'))?.backups[0]?.id !== before)
  expect(runStateOf(fixture.coordinator)).toBe('running')
  expect((await volumeOf('shop/files'))?.progress).toBe(`queued until run ${run} has moved or restored it`)
})
