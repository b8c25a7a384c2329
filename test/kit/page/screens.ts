import { ROUTES } from '@drover/protocol'
import type { Page } from 'puppeteer-core'
import { tabToAndPress, waitForText } from './browser.ts'
import { type WebPageFixture, webPageClusterSpec } from './page-site.ts'

/**
 * Visits each screen of the web page while taking a cluster through its lifecycle, and calls `onScreen` once
 * each has rendered.
 */
export const visitScreens = async (
  site: WebPageFixture,
  page: Page,
  onScreen: (name: string) => Promise<void>,
): Promise<void> => {
  const visit = async (name: string, path: string | null, pattern: RegExp): Promise<void> => {
    if (path !== null) await page.goto(site.url + path)
    await waitForText(page, pattern, 'main')
    await onScreen(name)
  }
  await visit('empty', '/', /No hosts yet/)
  await page.goto(`${site.url}/add`)
  await waitForText(page, /Create a join command/)
  await tabToAndPress(page, /Create command/)
  await waitForText(page, /Run this join command/)
  const [line] = ROUTES['token.list'].response.parse((await site.request('GET /api/v1/tokens')).json)
  await site.enrol(1) // node-1 enrolled with its own join token above, so the page must list only the next two hosts for this join command.
  await site.enrol(3, line?.id)
  await visit('add', null, /^(?!.*node-1).*node-2.*node-3.*\w{4}-\w{4}/s)
  await site.enrol(6)
  await visit('new', '/new', /Adopt/)
  await (await site.plan(webPageClusterSpec('node-1'))).approve()
  await site.until()
  const grown = await site.plan(webPageClusterSpec('node-1', 'node-2', 'node-3'))
  await visit('plan', grown.path, /Approve \d+ steps/)
  await grown.approve()
  for (let round = 0; round < 11; round += 1) await site.advanceSeconds(14 + (round % 3) * 5)
  await visit('run', null, /steps are done.*Duration/)
  await site.until()
  await site.request('POST /api/v1/clusters/home/snapshots')
  for (const seconds of [1, 1, 600, 1, 1, 1]) await site.advanceSeconds(seconds)
  await visit('cluster', '/c/home?if=node-1', /If node-1 died.*adds 2 servers/)
  await visit('snapshots', '/c/home/snapshots', /If the site is lost.*Restore…/s)
  await visit('ports', '/c/home/ports', /Port 6443 is/)
  await visit('spec', '/c/home/spec', /History/)
  await visit('host', '/h/node-3', /If it died.*Fingerprint/)
  await visit('log', '/log', /approved plan/)
  await site.enrol(16)
  await site.pullPlug('node-2')
  await visit('dead-server', '/c/home', /node-2 has been down.*Since then/)
  await visit('fleet', '/', /5 hosts, 1 down.*16 hosts.*Coordinator backups/s)
  await visit('hosts', '/hosts?differs=free', /node-16/)
  await page.setOfflineMode(true)
  await visit('stale', null, /offline since/)
  await page.setOfflineMode(false)
  await waitForText(page, /Live/, '.bar')
  await tabToAndPress(page, /^anna$/)
  await tabToAndPress(page, /Sign out/)
  await visit('sign-in', null, /Sign in from a terminal/)
}
