import type { Browser, BrowserContext, Page } from 'puppeteer-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { hasNoBrowser, openBrowser, pageTextOf, tabToAndPress, waitForText } from '../kit/page/browser.ts'
import { WebPageFixture, webPageClusterSpec } from '../kit/page/page-site.ts'

describe.skipIf(hasNoBrowser())('a run that starts and ends between two updates of the overview', () => {
  let browser: Browser
  let profile: BrowserContext
  let site: WebPageFixture
  let page: Page
  let plan: Awaited<ReturnType<WebPageFixture['plan']>>

  beforeAll(async () => void (browser = await openBrowser()))
  afterAll(() => browser.close())
  beforeEach(async () => {
    site = await WebPageFixture.open()
    profile = await browser.createBrowserContext()
    await site.enrol(5)
    await (await site.plan(webPageClusterSpec('node-1'))).approve()
    await site.until()
    plan = await site.plan(webPageClusterSpec('node-1', 'node-2', 'node-3'))
    page = await site.signIn(profile)
    // The request for updates stays pending, so the page's overview never has the run.
    await page.setRequestInterception(true)
    page.on('request', (request) => {
      if (!request.url().includes('/live/changes')) void request.continue()
    })
  })
  afterEach(async () => {
    await profile.close()
    await site.close()
  })

  it('is shown as completed to the user who approved it', async () => {
    await page.goto(site.url + plan.path)
    await waitForText(page, /Approve \d+/, 'main')
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /0 of \d+ steps are done/)
    await site.until()
    await expect
      .poll(() => pageTextOf(page))
      .toMatch(/^Completed the plan that moves the data to etcd, restarts k3s on node-1, adds 2 servers/)
  })

  it('replaces the plan that another user is reading', async () => {
    await page.goto(site.url + plan.path)
    await waitForText(page, /Approve \d+/, 'main')
    await plan.approve()
    await site.until()
    await expect
      .poll(() => pageTextOf(page))
      .toMatch(/^Completed the plan that moves the data to etcd, restarts k3s on node-1, adds 2 servers/)
  })

  it("appears in the cluster's history", async () => {
    await page.goto(`${site.url}/c/home/spec`)
    await waitForText(page, /History/, 'main')
    await plan.approve()
    await site.until()
    await expect.poll(() => pageTextOf(page, 'table')).toMatch(/adds 2 servers/)
  })
})
