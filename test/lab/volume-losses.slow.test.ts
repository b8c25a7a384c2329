import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findRestic } from '../kit/restic.ts'
import { findS3Tool } from '../kit/s3/s3-tools.ts'
import { skipWithoutWorkloads } from './drover/example-specs.ts'
import { type LedgerSite, openLedgerSite, psqlCommand } from './drover/ledger-site.ts'
import { guideCommand } from './drover/recovery-story.ts'
import { skipOrFail } from './skip-or-fail.ts'

const READY = 'The pods of these volumes are ready'
const KEY = '--recovery-key-file recovery.key'
const isSkipped =
  skipOrFail() ||
  skipWithoutWorkloads('volume-losses') ||
  findRestic() === null ||
  findS3Tool('weed') === null

describe.skipIf(isSkipped)('one command brings a database back', { timeout: 900_000 }, () => {
  let site: LedgerSite
  const host = (name: string) => site.tour.lab.host(name)
  const fromGuide = (snippet: string) =>
    `${guideCommand(snippet).replace('https://s3.example.com', site.endpoint)} --yes`
  /** Returns the rows of a new backup, after committing one that it lacks. */
  const backUpThenWrite = async () => {
    await site.backUp()
    const saved = await site.rows()
    await site.type(psqlCommand('insert into orders default values'))
    return saved
  }

  beforeAll(async () => void (site = await openLedgerSite('losses')), 900_000)
  afterAll(() => site.tour.close())

  test('a move loses no acknowledged row', async () => {
    const stopClient = site.startClient()
    expect(await site.type('drover volume move home db/data-orders-0 --onto three --yes --wait')).toContain(
      READY,
    )
    const acknowledged = await stopClient()
    expect(acknowledged.length).toBeGreaterThan(0)
    expect(await site.rows()).toEqual(expect.arrayContaining([...acknowledged]))
  })

  test("a host that was declared off returns, and its newer data doesn't replace the restored volume", async () => {
    const saved = await backUpThenWrite()
    await host('three').powerCut()
    await site.awaitOutput('drover declare-off three --dry-run && echo allowed', /^allowed$/m)
    await site.type('drover declare-off three --yes; drover snapshot create home --wait')
    await site.type('drover volume restore home --lost --onto one --yes --wait')
    await host('three').boot()
    await site.awaitOutput(
      'drover status',
      /is healthy[^]*three still has an earlier volume of db\/data-orders-0/,
    )
    expect(await site.rows()).toEqual(saved)
  })

  test("the coordinator's host is lost with the database, and the first attempt is interrupted", async () => {
    const saved = await backUpThenWrite()
    await host('one').powerCut()
    const replace = `drover replace host one --shrink ${KEY} --yes --wait`
    const untilApproved = `until grep -q ^Approved log; do kill -0 $! || break; sleep 0.2; done`
    const summary = await site.type(
      `: >log; ${replace} >log 2>&1 & ${untilApproved}; kill $! || true; cat log`,
    )
    expect(summary).toContain('db/data-orders-0 loses the writes since')
    expect(await site.type(replace)).toContain(READY)
    expect(await site.rows()).toEqual(saved)
    expect((await site.type('drover status')).match(/^WARNING.*is from a backup/gm)).toHaveLength(1)
    await site.type('drover recovery confirm --yes')
  })

  test("a rehearsal starts no pod, and the real site doesn't notice it", async () => {
    await site.backUp()
    const spare = await site.addHost({ name: 'spare', nics: [{ bridge: 'br0', address: '10.0.0.20/24' }] })
    await site.type(fromGuide('--rehearse'))
    expect(await spare.must('k3s ctr containers list -q')).toBe('')
    expect(await spare.must('cat /var/lib/rancher/k3s/storage/*/pg/PG_VERSION')).toMatch(/^\d+/)
    await site.backUp()
    expect(await site.type('drover status')).toContain('home is healthy')
    await spare.powerCut()
  })

  test('the site is restored onto one host in another network, and the old coordinator stops when it returns', async () => {
    const saved = await backUpThenWrite()
    const old = [host('two'), host('three')]
    await Promise.all(old.map((one) => one.powerCut()))
    await site.addHost({ name: 'new', nics: [{ bridge: 'br1', address: '10.8.0.21/24' }] })
    expect(await site.type(fromGuide('restore-site root@10.8.0.21'))).toContain(READY)
    expect(await site.rows()).toEqual(saved)
    await Promise.all(old.map((one) => one.boot()))
    await site.awaitOutput(
      'for n in 12 13; do ssh root@10.0.0.$n drover status || true; done',
      /another coordinator has taken over/,
    )
  })
})
