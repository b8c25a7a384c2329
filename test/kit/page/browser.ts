import { existsSync } from 'node:fs'
import { type Browser, launch, type Page } from 'puppeteer-core'

const CHROMIUM = '/usr/bin/chromium'

/** Whether tests of the web page must be skipped here; says so. With `CI` set it throws. */
export const hasNoBrowser = (): boolean => {
  if (existsSync(CHROMIUM)) return false
  const message = 'no browser on this machine: apt install chromium'
  if ((process.env['CI'] ?? '') !== '') throw new Error(message)
  process.stderr.write(`\nSKIPPED: ${message}\n`)
  return true
}

/** Debian's Chromium, which takes the coordinator's certificate as somebody who has compared it would. */
export const openBrowser = (): Promise<Browser> =>
  launch({
    executablePath: CHROMIUM,
    pipe: true,
    acceptInsecureCerts: true,
    defaultViewport: { width: 1_280, height: 720 },
    args: ['--no-sandbox', '--no-proxy-server', '--disable-gpu', '--disable-component-update'],
  })

/** What an expression comes to in a page. Tests have no types of the DOM, so it is text. */
export const inPage = <T = string>(page: Page, expression: string): Promise<T> =>
  page.evaluate(expression) as Promise<T>

/** The text of the first thing that a selector finds; empty where there is none. */
export const textOf = (page: Page, selector = 'h1'): Promise<string> =>
  inPage(page, `document.querySelector(${JSON.stringify(selector)})?.textContent ?? ''`)

/** Resolves when that text has these words. */
export const sees = async (page: Page, words: RegExp, selector = 'h1'): Promise<void> => {
  const expression = `${String(words)}.test(document.querySelector(${JSON.stringify(selector)})?.textContent ?? '')`
  await page.waitForFunction(expression, { polling: 50, timeout: 45_000 }).catch(async () => {
    throw new Error(`${selector} never had ${String(words)}; the page says: ${await textOf(page, 'main')}`)
  })
}

/** Goes with Tab to what has these words or this label, as somebody without a mouse does. */
export const tabTo = async (page: Page, words: RegExp): Promise<void> => {
  const name =
    "(({ labels, ariaLabel, textContent, tabIndex }) => tabIndex < 0 ? '' : ariaLabel ?? labels?.[0]?.textContent ?? textContent)(document.activeElement)"
  for (let stops = 0; stops < 200; stops += 1) {
    await page.keyboard.press('Tab')
    if (words.test(await inPage(page, name))) return
  }
  throw new Error(`Tab never gets to ${String(words)}; the page says: ${await textOf(page, 'main')}`)
}

/** The same, and presses it. */
export const press = async (page: Page, words: RegExp, key: 'Enter' | 'Space' = 'Enter'): Promise<void> => {
  await tabTo(page, words)
  await page.keyboard.press(key)
}
