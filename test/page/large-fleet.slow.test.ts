import { describe, expect, it, onTestFinished } from 'vitest'
import { hasNoBrowser, openBrowser, waitForText } from '../kit/page/browser.ts'
import { WebPageFixture } from '../kit/page/page-site.ts'
import { enableUsageReports } from '../kit/coordinator/usage-host.ts'

const USAGE = { memoryUsedMb: 1, memoryMb: 2, diskUsedMb: 1, diskMb: 2 }

describe.skipIf(hasNoBrowser())('the web page with more than 1,000 hosts', { timeout: 300_000 }, () => {
  it('shows the hosts in pages, and asks only those on the screen for their usage', async () => {
    const [browser, site] = await Promise.all([openBrowser(), WebPageFixture.open()])
    onTestFinished(async () => {
      await browser.close()
      await site.close()
    })
    await site.enrol(1_001)
    const asked = new Set<string>()
    for (const { id } of site.hosts)
      enableUsageReports(site.coordinator, id, () => ({ ...USAGE, cpuPercent: asked.add(id).size % 100 }))
    const page = await site.signIn(browser)
    await page.goto(`${site.url}/hosts`)
    await waitForText(page, /node-50free.*% of.*Page 1 of 21/s, 'main')
    expect(asked.size).toBe(50)
    await page.click('main button:not([disabled])')
    await waitForText(page, /node-51free.*% of.*Page 2 of 21/s, 'main')
    expect([asked.size, site.errors]).toEqual([100, []])
  })
})
