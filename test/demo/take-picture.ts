// Runs at the admin's place of the lab: opens the link on standard input, saves a picture of the page to the file
// that is named, and prints its sentence.
import { text } from 'node:stream/consumers'
import { openBrowser, sees, textOf } from '../kit/page/browser.ts'

const [link, browser] = [await text(process.stdin), await openBrowser()]
try {
  const page = await browser.newPage()
  await page.goto(link.trim())
  await sees(page, /home/, 'tbody')
  await page.goto(new URL('/c/home', link).href)
  await sees(page, /Changes/, 'main')
  await page.screenshot({ path: process.argv[2] ?? '', fullPage: true })
  process.stdout.write(await textOf(page))
} finally {
  await browser.close()
}
