import type { BackupStatus } from '@drover/protocol/backups'
import { expect, it } from 'vitest'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { disconnectHost } from '../../kit/coordinator/scripted-host.ts'
import { planFindingsOf } from '../../kit/coordinator/use-backups.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'

const site = useVolumeSite()
const { fixture, api, apply, runUntil, volume } = site
const HOUR_MS = 3_600_000

const output = async (line: string) => (await site.drover(line)).out.replaceAll(/\s+/g, ' ')
const siteVolumes = async () =>
  (JSON.parse((await api('GET /api/v1/backup-status?cluster=home')).text) as BackupStatus[])[0].exposure.site
    .volumes

it("a volume without a backup is named alike by the backups' status and what-if", async () => {
  await apply('volumeBackups: false')
  expect(await output('get backups home')).toContain('Volumes: shop/data (no backup).')
  expect(await output('what-if node-2')).toContain('Data that exists only there: shop/data (no backup).')
  expect(await site.findings()).toEqual([])
})

it('the claims are read again a minute after the last reading if a host has disconnected', async () => {
  await apply('')
  await site.awaitIdle()
  site.setClaim(buildClaim('new', { volume: null }))
  fixture.coordinator.clock.advance(61_000)
  await site.awaitIdle()
  expect(await output('status home')).not.toContain('shop/new')
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  await site.runUntil(async () => (await output('status home')).includes('shop/new'))
})

it("a backup's age is the same in what-if and in the plan that discards it with its host", async () => {
  await apply("volumeBackups: { schedule: '0 */6 * * *' }")
  await runUntil(async () => (await volume()).state === 'saved')
  fixture.coordinator.clock.advance(3 * HOUR_MS)
  await site.awaitIdle()
  expect(await output('what-if node-2')).toContain('only there: shop/data (backed up 3 h ago).')
  fixture.admin = await fixture.coordinator.token('admin')
  const plan = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', {
    token: fixture.admin,
    body: {
      spec: `${SMALL_SPEC.replace(/agents:.*\n/, '')}volumeBackups: true`,
      discardClaims: ['shop/data'],
    },
  })
  const ages = planFindingsOf(plan).find(({ code }) => code === 'finding.volume-backup-ages')
  expect(ages.args.ages).toBe('shop/data (backed up 3 h ago)')
  expect(planFindingsOf(plan).map(({ code }) => code)).not.toContain('spec.read-as')
  expect(await siteVolumes()).toMatchObject([{ backupAt: (await volume()).backups[0].at, restoresTo: null }])
})

it("a new claim doesn't count the backups of an earlier one, and other storage is lost with the site", async () => {
  await apply('volumeBackups: true')
  await runUntil(async () => (await volume()).state === 'saved')
  site.setClaim(buildClaim('data', {}, '2'))
  site.setClaim(buildClaim('nfs', { volume: { name: 'nfs', local: null, restore: null } }))
  fixture.coordinator.clock.advance(20_000)
  expect(await siteVolumes()).toMatchObject([
    { name: 'shop/data', backupAt: null },
    { name: 'shop/nfs', backupAt: null },
  ])
  expect(await output('get backups home')).toContain('This leaves out 1 volume on other storage')
})
