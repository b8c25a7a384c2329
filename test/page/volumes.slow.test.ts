import { describe, expect, it, onTestFinished } from 'vitest'
import { volumesOf } from '../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { enableInspections } from '../kit/coordinator/inspecting-host.ts'
import { cacheRestic } from '../kit/coordinator/volume-host.ts'
import { buildClaim } from '../kit/coordinator/volume-site.ts'
import { hasNoBrowser, openBrowser, pageTextOf, tabToAndPress, waitForText } from '../kit/page/browser.ts'
import { WebPageFixture, webPageClusterSpec } from '../kit/page/page-site.ts'

describe.skipIf(hasNoBrowser())('volumes on the web page', { timeout: 120_000 }, () => {
  it('lists each claim with its backup, and opens the plan of a restore', async () => {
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
    await cacheRestic(coordinator, null)
    const backup = {
      snapshot: 'a'.repeat(64),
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
    Object.assign(volumesOf(state, state.clusters.get('home')), {
      backups: new Map([['shop/data', [backup]]]),
    })
    const page = await site.signIn(browser)
    await page.goto(`${site.url}/c/home/snapshots`)
    await waitForText(page, /Volumes/, 'main')
    expect(await pageTextOf(page, 'main')).toMatch(/shop\/cache.*excluded.*none.*shop\/data.*saved.*2\.5 MB/)
    await waitForText(page, /Volumes: shop\/cache \(no backup\)/, 'main')
    await tabToAndPress(page, /^Restore…/)
    await waitForText(page, /^This plan restores 1 volume/)
    expect(await pageTextOf(page, 'main')).toContain(
      'shop/data gets its data of 2 min ago, from backup aaaaaaaa',
    )
    expect(site.errors).toEqual([])
  })

  it('replaces a lost host, and starts its claim empty once the admin has ticked that', async () => {
    const [browser, site] = await Promise.all([openBrowser(), WebPageFixture.open()])
    onTestFinished(async () => {
      await browser.close()
      await site.close()
    })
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
    await tabToAndPress(page, /Replace host…/)
    await waitForText(page, /shop\/cache has no backup, so its data is lost/, 'main')
    await waitForText(page, /Start shop\/cache with no data/, 'main')
    for (const box of await page.$$('main input[type=checkbox]')) await box.click()
    await tabToAndPress(page, /^Approve/)
    const claimsOf = async () => (await site.request('GET /api/v1/clusters/home/recovery')).json['claims']
    await expect.poll(claimsOf).toEqual([{ claim: 'shop/cache', outcome: 'empty', host: 'node-5' }])
    expect(site.errors).toEqual([])
  })
})
