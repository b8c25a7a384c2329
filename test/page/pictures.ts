// Saves a screenshot of every screen of the web page to docs/page, using a coordinator with scripted hosts.
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { evaluateInPage, openBrowser } from '../kit/page/browser.ts'
import { WebPageFixture } from '../kit/page/page-site.ts'
import { visitScreens } from '../kit/page/screens.ts'

/**
 * How long to wait before each screenshot. The overview is rebuilt once a second, and a screen's details are
 * refreshed after that.
 */
const SETTLED_MS = 2_500

const [site, browser] = await Promise.all([WebPageFixture.open(Date.UTC(2026, 11, 14, 7)), openBrowser()])
try {
  const page = await site.signIn(browser)
  await page.emulateTimezone('UTC')
  await visitScreens(site, page, async (name) => {
    await wait(SETTLED_MS)
    const path = fileURLToPath(new URL(`../../docs/page/${name}.png`, import.meta.url))
    const height = await evaluateInPage<number>(
      page,
      "document.querySelector('main').getBoundingClientRect().bottom + scrollY",
    )
    await page.screenshot({ path, clip: { x: 0, y: 0, width: 1_280, height: Math.ceil(height) } })
    process.stdout.write(`${path}\n`)
  })
} finally {
  await browser.close()
  await site.close()
}
