import { describe, expect, it, onTestFinished } from 'vitest'
import { hasNoBrowser, openBrowser, waitForText } from '../kit/page/browser.ts'
import { WebPageFixture } from '../kit/page/page-site.ts'

describe.skipIf(hasNoBrowser())('the web page with more than 1,000 hosts', { timeout: 300_000 }, () => {
  it('shows the hosts in pages, and asks only those on the screen for their usage', async () => {
    const [browser, site] = await Promise.all([openBrowser(), WebPageFixture.open()])
    onTestFinished(async () => {
      await browser.close()
      await site.close()
    })
    await site.enrol(1_001)
    const asked = () =>
      [...site.coordinator.hub.sent.values()].filter((all) => all.some(({ t }) => t === 'usage.read')).length
    const page = await site.signIn(browser)
    await page.goto(`${site.url}/hosts`)
    await waitForText(page, /node-50free.*% of.*Page 1 of 21/s, 'main')
    expect(asked()).toBe(50)
    await page.click('main button:not([disabled])')
    await waitForText(page, /node-51free.*% of.*Page 2 of 21/s, 'main')
    expect([asked(), site.errors]).toEqual([100, []])
  })
})
