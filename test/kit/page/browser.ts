import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { type Browser, launch, type Page } from 'puppeteer-core'

const CHROMIUM = '/usr/bin/chromium'

/**
 * Returns true and prints a notice if Chromium is missing and web page tests must be skipped. Throws instead
 * if `CI` is set.
 */
export const hasNoBrowser = (): boolean => {
  if (existsSync(CHROMIUM)) return false
  const message = 'no browser on this machine: apt install chromium'
  if ((process.env['CI'] ?? '') !== '') throw new Error(message)
  process.stderr.write(`\nSKIPPED: ${message}\n`)
  return true
}

/**
 * Launches Debian's Chromium. It accepts the coordinator's self-signed certificate, as a user who verified it
 * would.
 */
export const openBrowser = (): Promise<Browser> =>
  launch({
    executablePath: CHROMIUM,
    pipe: true,
    acceptInsecureCerts: true,
    defaultViewport: { width: 1_280, height: 720 },
    args: ['--no-sandbox', '--no-proxy-server', '--disable-gpu', '--disable-component-update'],
  })

/** Evaluates an expression in a page. It is a string because tests have no DOM types. */
export const evaluateInPage = <T = string>(page: Page, expression: string): Promise<T> =>
  page.evaluate(expression) as Promise<T>

/** Returns the text of the first element that matches the selector, or an empty string. */
export const pageTextOf = (page: Page, selector = 'h1'): Promise<string> =>
  evaluateInPage(page, `document.querySelector(${JSON.stringify(selector)})?.textContent ?? ''`)

/** Waits until the selected element's text matches the pattern. */
export const waitForText = async (page: Page, pattern: RegExp, selector = 'h1'): Promise<void> => {
  const expression = `${String(pattern)}.test(document.querySelector(${JSON.stringify(selector)})?.textContent ?? '')`
  await page.waitForFunction(expression, { polling: 50, timeout: 45_000 }).catch(async () => {
    throw new Error(
      `${selector} never had ${String(pattern)}; the page says: ${await pageTextOf(page, 'main')}`,
    )
  })
}

/** Waits until the text of an element in the code editor matches the pattern. */
export const waitForEditorText = async (
  page: Page,
  pattern: RegExp,
  selector = '.cm-content',
): Promise<void> => {
  const text = `document.querySelector('.editor')?.shadowRoot?.querySelector('${selector}')?.innerText`
  await page
    .waitForFunction(`${String(pattern)}.test(${text})`, { polling: 50, timeout: 45_000 })
    .catch(async () => {
      throw new Error(`${selector} never had ${String(pattern)}; it has: ${await evaluateInPage(page, text)}`)
    })
}

/** Replaces the text of the focused field. */
export const replaceText = async (page: Page, text: string): Promise<void> => {
  await page.keyboard.down('Control')
  await page.keyboard.press('a')
  await page.keyboard.up('Control')
  await page.keyboard.sendCharacter(text)
}

/** Presses Tab until the focused element's text or label matches, as a keyboard user would. */
export const tabTo = async (page: Page, pattern: RegExp): Promise<void> => {
  const name =
    "(({ labels, ariaLabel, textContent, tabIndex }) => tabIndex < 0 ? '' : ariaLabel ?? labels?.[0]?.textContent ?? textContent)(document.activeElement.shadowRoot?.activeElement ?? document.activeElement)"
  for (let stops = 0; stops < 200; stops += 1) {
    await page.keyboard.press('Tab')
    if (pattern.test(await evaluateInPage(page, name))) return
  }
  throw new Error(`Tab never gets to ${String(pattern)}; the page says: ${await pageTextOf(page, 'main')}`)
}

/** Tabs to the matching element and activates it. */
export const tabToAndPress = async (
  page: Page,
  pattern: RegExp,
  key: 'Enter' | 'Space' = 'Enter',
): Promise<void> => {
  await tabTo(page, pattern)
  await page.keyboard.press(key)
}

/** Clicks the first button, link, label or summary whose text matches, once there is one. */
export const press = async (page: Page, pattern: RegExp): Promise<void> => {
  const all = "[...document.querySelectorAll('button, a, label, summary')]"
  const found = await page
    .waitForFunction(`${all}.find((one) => ${String(pattern)}.test(one.textContent.trim()))`, { polling: 50 })
    .catch(async () => {
      throw new Error(`nothing has ${String(pattern)}; the page says: ${await pageTextOf(page, 'main')}`)
    })
  await found.asElement()?.click()
}

/** Saves a wide and a phone's screenshot of the page, if DROVER_SCREENSHOTS names a folder. */
export const saveScreenshots = async (page: Page, name: string): Promise<void> => {
  const folder = process.env['DROVER_SCREENSHOTS'] ?? ''
  if (folder === '') return
  mkdirSync(folder, { recursive: true })
  for (const width of [390, 1_280]) {
    await page.setViewport({ width, height: 720 })
    await page.screenshot({ path: join(folder, `${name}-${String(width)}.png`), fullPage: true })
  }
}
