import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { findS3Tool } from '../kit/s3/s3-tools.ts'
import { type Applications, checkApplications } from './applications/check.ts'
import { deployApplications } from './applications/deploy.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import { CLAIMS, DATABASE_CLAIM } from './applications/writes.ts'
import { lossesSinceBackups, parseStatedLosses } from './drover/application-operations.ts'
import { type BucketSite, openBucketSite } from './drover/bucket-site.ts'
import { guideCommand } from './drover/recovery-story.ts'
import { skipOrFail } from './skip-or-fail.ts'

const READY = 'The pods of these volumes are ready'
const KEY = '--recovery-key-file recovery.key'
const SPEC = `options: { disable: [metrics-server] }
volumeBackups: { claims: [{ namespace: accounts, name: data-accounts-postgresql-0, mode: stop }] }
`
const isSkipped = skipOrFail() || skipWithoutApplications('volume-losses') || findS3Tool('weed') === null

describe.skipIf(isSkipped)('one command brings the applications back', { timeout: 900_000 }, () => {
  let site: BucketSite
  let applications: Applications
  const host = (name: string) => site.tour.lab.host(name)
  const fromGuide = (snippet: string) =>
    `${guideCommand(snippet).replace('https://s3.example.com', site.endpoint)} --yes`
  /** Returns the losses that a restore of the new backups would cause, after writing something that they lack. */
  const backUpThenWrite = async () => {
    await site.backUp()
    const volumes = await site.tour.type('drover get volumes home -o json')
    await applications.client.write(host('two').address)
    return lossesSinceBackups(volumes, CLAIMS)
  }

  beforeAll(async () => {
    site = await openBucketSite('losses', SPEC)
    applications = await deployApplications(site.tour, 'two')
  }, 1_200_000)
  afterAll(() => site.tour.close())

  test('a move loses no acknowledged write', async () => {
    onTestFinished(applications.client.keepWriting(host('one').address))
    expect(await site.type('drover volume move home --from two --onto three --yes --wait')).toContain(READY)
    expect(await checkApplications(applications)).toEqual([])
  })

  test("a host that was declared off returns, and its newer data doesn't replace the restored volume", async () => {
    const losses = await backUpThenWrite()
    await host('three').powerCut()
    await site.awaitOutput('drover declare-off three --dry-run && echo allowed', /^allowed$/m)
    await site.type('drover declare-off three --yes; drover snapshot create home --wait')
    await site.type('drover volume restore home --lost --onto one --yes --wait')
    expect(await checkApplications(applications, losses)).toEqual([])
    await host('three').boot()
    await site.awaitOutput('drover status', /is healthy[^]*three still has an earlier volume of accounts\//)
    expect(await checkApplications(applications)).toEqual([])
  })

  test("the coordinator's host is lost with the volumes, and the first attempt is interrupted", async () => {
    await backUpThenWrite()
    await host('one').powerCut()
    const lostAt = Date.now()
    const replace = `drover replace host one --shrink ${KEY} --yes --wait`
    const untilApproved = `until grep -q ^Approved log; do kill -0 $! || break; sleep 0.2; done`
    const summary = await site.type(
      `: >log; ${replace} >log 2>&1 & ${untilApproved}; kill $! || true; cat log`,
    )
    expect(summary).toContain(`${DATABASE_CLAIM} loses the writes since`)
    expect(await site.type(replace)).toContain(READY)
    expect(await checkApplications(applications, parseStatedLosses(summary, lostAt))).toEqual([])
    expect((await site.type('drover status')).match(/^WARNING.*is from a backup/gm)).toHaveLength(1)
    await site.type('drover recovery confirm --yes')
  })

  test("a rehearsal starts no pod, and the real site doesn't notice it", async () => {
    await site.backUp()
    const spare = await site.addHost({ name: 'spare', nics: [{ bridge: 'br0', address: '10.0.0.20/24' }] })
    await site.type(fromGuide('--rehearse'))
    expect(await spare.must('k3s ctr containers list -q')).toBe('')
    expect(await spare.must('cat /var/lib/rancher/k3s/storage/*/pgdata/PG_VERSION')).toMatch(/^\d+/)
    await site.backUp()
    expect(await site.type('drover status')).toContain('home is healthy')
    await spare.powerCut()
  })

  test('the site is restored onto one host in another network, and the old coordinator stops when it returns', async () => {
    const losses = await backUpThenWrite()
    const old = [host('two'), host('three')]
    await Promise.all(old.map((one) => one.powerCut()))
    await site.addHost({ name: 'new', nics: [{ bridge: 'br1', address: '10.8.0.21/24' }] })
    expect(await site.type(fromGuide('restore-site root@10.8.0.21'))).toContain(READY)
    expect(await checkApplications(applications, losses)).toEqual([])
    await Promise.all(old.map((one) => one.boot()))
    await site.awaitOutput(
      'for n in 12 13; do ssh root@10.0.0.$n drover status || true; done',
      /another coordinator has taken over/,
    )
  })
})
