import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { ROUTES } from '@drover/protocol'
import type { Page } from 'puppeteer-core'
import { replaceText, tabTo, tabToAndPress, waitForEditorText, waitForText } from './browser.ts'
import { COMMENTED_SPEC, type WebPageFixture, webPageClusterSpec } from './page-site.ts'

type Visit = (name: string, path: string | null, pattern: RegExp) => Promise<void>

const visitAccessScreens = async (site: WebPageFixture, page: Page, visit: Visit): Promise<void> => {
  const open = async (path: string, button: RegExp): Promise<void> => {
    await page.goto(site.url + path)
    await waitForText(page, button, 'main')
  }
  await open('/c/home/kubeconfig', /Download kubeconfig/)
  await (await page.createCDPSession()).send('Browser.setDownloadBehavior', { behavior: 'deny' })
  await page.locator('button.first').click()
  await site.serveUntil(waitForText(page, /^Downloaded/))
  await visit('kubeconfig', null, /annaviewkc-/)
  await open('/tokens', /Create token/)
  await tabTo(page, /^Owner/)
  await page.keyboard.type('ben')
  await tabToAndPress(page, /Create token/)
  await visit('tokens', null, /machine of ben.*drover login.*benviewer/)
  await open('/alerts', /Add channel/)
  await tabTo(page, /^Name/)
  await page.keyboard.type('ops')
  await tabTo(page, /^URL/)
  await using webhook = createServer((_request, response) => response.end()).listen(0, '127.0.0.1')
  await once(webhook, 'listening')
  await page.keyboard.sendCharacter(
    `http://127.0.0.1:${String((webhook.address() as AddressInfo).port)}/drover`,
  )
  await tabToAndPress(page, /Add channel/)
  await waitForText(page, /^Alerts go to ops/)
  await tabToAndPress(page, /^Send a test/)
  await visit('alerts', null, /whsec_.*webhook to 127.0.0.1.*delivered/)
  await tabToAndPress(page, /^Remove…/)
  await tabToAndPress(page, /^Remove ops/)
  await waitForText(page, /^No notification channel/)
  await open('/phone', /Create a link/)
  await tabToAndPress(page, /Create a link/)
  await page.waitForSelector('.qr')
  await visit('phone', null, /sign-in#drvs1_/)
}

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
  await page.goto(`${site.url}/new`)
  await waitForEditorText(page, /node-6/)
  await visit('new', null, /and 3 agents.*Adopt/)
  await (await site.plan(webPageClusterSpec('node-1'))).approve()
  await site.until()
  const grown = await site.plan(COMMENTED_SPEC)
  await visit('plan', grown.path, /Approve \d+ steps/)
  await grown.approve()
  for (let round = 0; round < 11; round += 1) await site.advanceSeconds(14 + (round % 3) * 5)
  await visit('run', null, /steps are done.*Duration/)
  await site.until()
  await site.request('POST /api/v1/clusters/home/snapshots')
  for (const seconds of [1, 1, 600, 1, 1, 1]) await site.advanceSeconds(seconds)
  await visit(
    'cluster',
    '/c/home?if=node-1',
    /v1.36.2.*https:..10.0.0.11:6443.*5.5 Ready.*% of 20 CPUs.*If node-1 died.*adds 2 servers/,
  )
  await visit('snapshots', '/c/home/snapshots', /If the site is lost.*Restore…/s)
  await visit('ports', '/c/home/ports', /Port 6443 is/)
  await page.goto(`${site.url}/c/home/spec`)
  await waitForEditorText(page, /on Saturdays/)
  await page.focus('.editor >>> .cm-content')
  await replaceText(page, COMMENTED_SPEC.replace('network:', 'netwrok:'))
  await visit('spec', null, /Line 7.*History/)
  await visit('upgrade', '/c/home/upgrade', /v1.36.4.k3s1 is available.*Plan the upgrade/)
  await visit('host', '/h/node-3', /If it died.*Fingerprint/)
  await visit(
    'log',
    '/log',
    /approved the plan that moves the data to etcd, restarts k3s on node-1, adds 2 servers/,
  )
  await visitAccessScreens(site, page, visit)
  await site.enrol(16)
  await site.pullPlug('node-2')
  await visit('dead-server', '/c/home', /node-2 has been down.*Since then/)
  await visit('fleet', '/', /4.5 Ready, 1 down.*16 hosts.*Coordinator backups/s)
  await visit('hosts', '/hosts?differs=free', /node-16/)
  await page.setOfflineMode(true)
  await visit('stale', null, /offline since/)
  await page.setOfflineMode(false)
  await waitForText(page, /Live/, '.bar')
  await tabToAndPress(page, /^anna$/)
  await tabToAndPress(page, /Sign out/)
  await visit('sign-in', null, /Sign in from a terminal/)
}
