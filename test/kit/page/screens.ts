import { SHAPES } from '@drover/protocol'
import type { Page } from 'puppeteer-core'
import { press, sees } from './browser.ts'
import { type PageSite, specOf } from './page-site.ts'

/** Takes a site through a cluster's lifecycle and calls `onScreen` once each screen has rendered. */
export const visitScreens = async (
  site: PageSite,
  page: Page,
  onScreen: (name: string) => Promise<void>,
): Promise<void> => {
  const show = async (name: string, path: string | null, words: RegExp): Promise<void> => {
    if (path !== null) await page.goto(site.url + path)
    await sees(page, words, 'main')
    await onScreen(name)
  }
  await show('empty', '/', /No hosts yet/)
  await page.goto(`${site.url}/add`)
  await sees(page, /Create an install line/)
  await press(page, /Create line/)
  await sees(page, /Run this install line/)
  const [line] = SHAPES['token.list'].answer.parse((await site.ask('GET /api/v1/tokens')).json)
  await site.enrol(1) // This host used a different join command.
  await site.enrol(3, line?.id)
  await show('add', null, /^(?!.*node-1).*node-2.*node-3.*\w{4}-\w{4}/s)
  await site.enrol(6)
  await show('new', '/new', /Take over/)
  await (await site.plan(specOf('node-1'))).approve()
  await site.until()
  const grown = await site.plan(specOf('node-1', 'node-2', 'node-3'))
  await show('plan', grown.path, /Approve \d+ steps/)
  await grown.approve()
  for (let round = 0; round < 11; round += 1) await site.pass(14 + (round % 3) * 5)
  await show('run', null, /steps are done.*Duration/)
  await site.until()
  await site.ask('POST /api/v1/clusters/home/snapshots')
  for (const seconds of [1, 1, 600, 1, 1, 1]) await site.pass(seconds)
  await show('cluster', '/c/home?if=node-1', /If node-1 died.*adds 2 servers/)
  await show('snapshots', '/c/home/snapshots', /Plan a restore/)
  await show('ports', '/c/home/ports', /Port 6443 is/)
  await show('spec', '/c/home/spec', /Earlier/)
  await show('host', '/h/node-3', /If it died.*Fingerprint/)
  await show('log', '/log', /approved plan/)
  await site.enrol(16)
  await site.pullPlug('node-2')
  await show('dead-server', '/c/home', /node-2 has been down.*Since then/)
  await show('fleet', '/', /5 hosts, 1 down.*16 hosts/)
  await show('hosts', '/hosts?differs=free', /node-16/)
  await page.setOfflineMode(true)
  await show('stale', null, /offline since/)
  await page.setOfflineMode(false)
  await sees(page, /Live/, '.bar')
  await press(page, /^anna$/)
  await press(page, /Sign out/)
  await show('sign-in', null, /Sign in from a terminal/)
}
