import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { MESSAGES } from '@drover/protocol'
import type { Page } from 'puppeteer-core'
import { expect, it, onTestFinished } from 'vitest'
import { hasNoBrowser, evaluateInPage, openBrowser, pageTextOf } from '../kit/page/browser.ts'
import { WebPageFixture } from '../kit/page/page-site.ts'
import { visitScreens } from '../kit/page/screens.ts'

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
const VIOLATIONS =
  'axe.run({ preload: false }).then(({ violations }) => violations.map(({ id, nodes }) => `${id} at ${nodes[0].html.slice(0, 120)}`))'
const HAS_HORIZONTAL_SCROLL = 'document.documentElement.scrollWidth > document.documentElement.clientWidth'

/**
 * The width, colour scheme and forced-colours mode of each view to check. 320 px is also the effective width
 * of 1,280 px at 400% zoom.
 */
const VIEWS = [
  [1_280, 'light', 'none'],
  [320, 'dark', 'none'],
  [1_280, 'dark', 'active'],
] as const

/**
 * Finds raw message codes on the page. A message that is missing from the page's bundle is displayed as its
 * code.
 */
const rawMessageCodesOn = async (page: Page): Promise<string[]> => {
  const text = (await pageTextOf(page, 'main')).replaceAll(/upgrade/gi, '') // It contains the code `grade`.
  return Object.keys(MESSAGES).filter((code) => text.includes(code))
}

const problemsOn = async (page: Page): Promise<readonly string[]> => {
  const faults = await rawMessageCodesOn(page)
  const session = await page.createCDPSession()
  if (await evaluateInPage<boolean>(page, "typeof axe === 'undefined'")) await page.evaluate(AXE)
  for (const [width, scheme, forced] of VIEWS) {
    await page.setViewport({ width, height: 720 })
    const features = [
      { name: 'prefers-color-scheme', value: scheme },
      { name: 'forced-colors', value: forced },
    ]
    await session.send('Emulation.setEmulatedMedia', { features })
    const found = [
      ...(await evaluateInPage<string[]>(page, VIOLATIONS)),
      ...((await evaluateInPage<boolean>(page, HAS_HORIZONTAL_SCROLL)) ? ['scrolls sideways'] : []),
    ]
    faults.push(...found.map((fault) => `${String(width)} px, ${scheme}, forced ${forced}: ${fault}`))
  }
  return faults
}

it.skipIf(hasNoBrowser())(
  'in any theme or width, no screen shows raw message codes, fails accessibility or scrolls sideways',
  { timeout: 400_000 },
  async () => {
    const [site, browser] = await Promise.all([WebPageFixture.open(), openBrowser()])
    onTestFinished(() => browser.close().then(() => site.close()))
    const page = await site.signIn(browser)
    const faults: string[] = []
    await visitScreens(
      site,
      page,
      async (name) => void faults.push(...(await problemsOn(page)).map((fault) => `${name}, ${fault}`)),
    )
    expect([...faults, ...site.errors]).toEqual([])
  },
)
