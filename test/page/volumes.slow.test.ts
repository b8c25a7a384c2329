import { execFileSync } from 'node:child_process'
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { requireRepository } from '../../packages/coordinator/src/backups/volumes/back-up-set.ts'
import { volumesOf } from '../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { enableInspections } from '../kit/coordinator/inspecting-host.ts'
import { cacheRestic, passwordOfHome } from '../kit/coordinator/volume-host.ts'
import { buildClaim } from '../kit/coordinator/volume-site.ts'
import { hasNoBrowser, openBrowser, pageTextOf, tabToAndPress, waitForText } from '../kit/page/browser.ts'
import { WebPageFixture, webPageClusterSpec } from '../kit/page/page-site.ts'
import { findRestic } from '../kit/restic.ts'

const restic = findRestic()

describe.skipIf(hasNoBrowser())('volumes on the web page', { timeout: 120_000 }, () => {
  it.skipIf(restic === null)(
    'lists the claims, downloads a file, and plans a restore',
    async ({ signal }) => {
      const [browser, site] = await Promise.all([openBrowser(), WebPageFixture.open()])
      onTestFinished(async () => {
        await browser.close()
        await site.close()
      })
      await site.enrol(6)
      await (
        await site.plan(`${webPageClusterSpec('node-1')}\nvolumeBackups: { exclude: [shop/cache] }\n`)
      ).approve()
      await site.until()
      const { coordinator, hosts } = site
      const { state, now } = coordinator.context
      const local = { node: 'node-1', path: '/var/lib/rancher/k3s/storage/data' }
      const claims = ['cache', 'data'].map((name) =>
        buildClaim(name, { volume: { name, local, restore: null } }),
      )
      enableInspections(coordinator, hosts[0].id, (topic) =>
        topic === 'claims' ? { claims, hasMore: false, hasStopped: false } : { missing: [] },
      )
      const cluster = state.clusters.get('home')
      const folder = mkdtempSync(join(tmpdir(), 'drover-files-'))
      onTestFinished(() => rmSync(folder, { recursive: true }))
      await cacheRestic(coordinator, restic)
      const repository = await requireRepository({ context: coordinator.context, cluster, signal })
      mkdirSync(`${folder}/volume/bills`, { recursive: true })
      writeFileSync(`${folder}/volume/bills/<b>17.txt`, 'paid')
      const summary = execFileSync(
        restic,
        ['-r', repository.folder, '--no-cache', '--json', '-q', 'backup', 'volume'],
        {
          cwd: folder,
          input: passwordOfHome(coordinator),
          encoding: 'utf8',
        },
      )
      const backup = {
        snapshot: (JSON.parse(summary) as { snapshot_id: string }).snapshot_id,
        at: now() - 120_000,
        claim: claims[1].template,
        claimUid: 'data-1',
        volume: 'data',
        host: hosts[0].id,
        hostName: 'node-1',
        mode: 'live',
        load: null,
        bytes: 2_500_000,
        addedBytes: 1,
        database: null,
      }
      Object.assign(volumesOf(state, cluster), {
        backups: new Map([['shop/data', [backup]]]),
      })
      const page = await site.signIn(browser)
      await page.goto(`${site.url}/c/home/snapshots`)
      await waitForText(page, /Volumes/, 'main')
      expect(await pageTextOf(page, 'main')).toMatch(
        /shop\/cache.*excluded.*none.*shop\/data.*saved.*2\.5 MB/,
      )
      await waitForText(page, /Volumes: shop\/cache \(no backup\)/, 'main')
      const session = await browser.target().createCDPSession()
      await session.send('Browser.setDownloadBehavior', {
        behavior: 'allow',
        downloadPath: `${folder}/saved`,
        browserContextId: page.browserContext().id,
      })
      await tabToAndPress(page, /^Files/)
      await waitForText(page, /bills\//, 'main')
      await tabToAndPress(page, /^bills\//)
      await waitForText(page, /<b>17\.txt/, 'main')
      await tabToAndPress(page, /^Download$/)
      await expect.poll(() => readFileSync(globSync(`${folder}/saved/*17.txt`)[0], 'utf8')).toBe('paid')
      await tabToAndPress(page, /^Restore…/)
      await waitForText(page, /^This plan replaces the data of shop\/data/)
      expect(await pageTextOf(page, 'main')).toContain(
        `shop/data gets its data of 2 min ago, from backup ${backup.snapshot.slice(0, 8)}`,
      )
      expect(site.errors).toEqual([])
    },
  )

  it('replaces a lost host, and starts its claim empty once the admin has ticked that', async () => {
    const [browser, site] = await Promise.all([openBrowser(), WebPageFixture.open()])
    onTestFinished(async () => {
      await browser.close()
      await site.close()
    })
    await site.enrol(4)
    site.coordinator.clock.advance(1) // The newest host gets the volume.
    await site.enrol(6)
    await (await site.plan(webPageClusterSpec('node-1'))).approve()
    await site.until()
    const local = { node: 'node-4', path: '/var/lib/rancher/k3s/storage/cache' }
    const claims = [buildClaim('cache', { volume: { name: 'cache', local, restore: null } })]
    enableInspections(site.coordinator, site.hosts[0].id, (topic) =>
      topic === 'claims' ? { claims, hasMore: false, hasStopped: false } : new Error('not simulated'),
    )
    await site.pullPlug('node-4')
    await site.advanceSeconds(60)
    const page = await site.signIn(browser)
    await page.goto(`${site.url}/h/node-4`)
    await tabToAndPress(page, /Replace node-4…/)
    await waitForText(page, /shop\/cache has no backup, so its data is lost/, 'main')
    await waitForText(page, /Start shop\/cache with no data/, 'main')
    for (const box of await page.$$('main input[type=checkbox]')) await box.click()
    await tabToAndPress(page, /^Approve/)
    const claimsOf = async () => (await site.request('GET /api/v1/clusters/home/recovery')).json['claims']
    await expect.poll(claimsOf).toEqual([{ claim: 'shop/cache', outcome: 'empty', host: 'node-5' }])
    expect(site.errors).toEqual([])
  })
})
