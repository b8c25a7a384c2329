// Runs on the lab's admin machine. Opens the sign-in link from stdin, saves a screenshot to the file named by
// the first argument, and prints the page's summary.
import { text } from 'node:stream/consumers'
import { openBrowser, waitForText, pageTextOf } from '../kit/page/browser.ts'

const link = await text(process.stdin)
const browser = await openBrowser()
try {
  const page = await browser.newPage()
  await page.goto(link.trim())
  await waitForText(page, /home/, 'tbody')
  await page.goto(new URL('/c/home', link).href)
  await waitForText(page, /Changes/, 'main')
  await page.screenshot({ path: process.argv[2] ?? '', fullPage: true })
  process.stdout.write(await pageTextOf(page))
} finally {
  await browser.close()
}
