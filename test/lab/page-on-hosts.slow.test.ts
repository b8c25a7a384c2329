// The web page on real hosts. The stand-in for k3s runs no pods, so there the cluster has no volume.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Volume } from '@drover/protocol/volumes'
import type { Page } from 'puppeteer-core'
import { describe, expect, onTestFinished, test } from 'vitest'
import {
  hasNoBrowser,
  openBrowser,
  pageTextOf,
  press,
  replaceText,
  saveScreenshots,
  waitForEditorText,
} from '../kit/page/browser.ts'
import { findRestic } from '../kit/restic.ts'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { openSite, type Site } from './drover/site.ts'
import { applyObjects, filesWorkload, inPod, namespaceObject } from './drover/volume-lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const POD = 'shop/deploy/files'
const LONG = { timeoutMs: 600_000 }
const STUCK = /can't be approved|run needs attention|Something went wrong/

type Tour = { readonly site: Site; readonly page: Page; readonly hasVolume: boolean }

/** Waits until the screen's text matches, and saves its pictures under this name. */
const see = async ({ page }: Tour, name: string, pattern: RegExp): Promise<string> => {
  const saw = () => pageTextOf(page, 'main')
  const matching = async (): Promise<string | null> => {
    if (STUCK.test(await pageTextOf(page))) throw new Error(`at ${name}, the page says: ${await saw()}`)
    return saw().then((text) => (pattern.test(text) ? text : null))
  }
  const text = await until(`${name}: ${String(pattern)}`, matching, { limitMs: 420_000, everyMs: 500, saw })
  await saveScreenshots(page, name)
  return text
}

const visit = ({ page }: Tour, path: string) => page.goto(new URL(path, page.url()).href)

/** Approves the plan on the screen, and returns the texts of the plan and of its finished run. */
const approve = async (tour: Tour, name: string): Promise<{ plan: string; result: string }> => {
  const { page } = tour
  await see(tour, `${name}-plan`, /Approve \d+ step/)
  const plan = await pageTextOf(page, '.answer')
  for (const box of await page.$$('.answer > div > .tick input')) await box.click()
  await (await page.$('.answer input[autocomplete]'))?.type('home')
  await press(page, /^Approve/)
  await see(tour, `${name}-run`, /[1-9]\d* of \d+ steps are done|Completed the plan/)
  await see(tour, `${name}-done`, /Completed the plan/)
  return { plan, result: await pageTextOf(page, '.answer') }
}

/** Waits until exactly these Nodes exist, and are Ready with this version. */
const awaitNodes = ({ site }: Tour, names: readonly string[], version: string): Promise<void> => {
  const nodes = async (): Promise<readonly string[]> => {
    const { stdout } = await site.lab.host('one').sh('k3s kubectl get nodes')
    return [...stdout.matchAll(/^(\S+) +(\S*Ready\S*) .* (v\S+)$/gm)].map((row) => row.slice(1).join(' '))
  }
  const expected = names.map((name) => `${name} Ready ${version}`)
  return expect.poll(nodes, { timeout: 120_000, interval: 2000 }).toEqual(expected)
}

const enrol = async (tour: Tour): Promise<void> => {
  const { site, page } = tour
  await press(page, /^Add hosts/)
  await press(page, /^Create command/)
  await see(tour, 'join', /Run this join command/)
  const line = await pageTextOf(page, '.command code')
  for (const host of site.lab.hosts()) expect(await site.enrol(host, line)).toMatchObject({ code: 0 })
  await Promise.all(site.lab.hosts().map(({ name }) => site.inventory(name)))
  await see(tour, 'joined', /is used up.*one.*two.*spare/)
}

const create = async (tour: Tour, cluster: string, agent: string): Promise<void> => {
  const { site, page } = tour
  await visit(tour, '/new')
  await waitForEditorText(page, /\bone\b/)
  await page.focus('.editor >>> .cm-content')
  await replaceText(
    page,
    `cluster: ${cluster}
k3s: { version: ${site.k3s.version}, origin: cache }
servers: { names: [one] }
agents: { names: [${agent}] }
options: { disable: [coredns, metrics-server, servicelb, traefik] }
`,
  )
  await press(page, /^Plan this cluster/)
  await approve(tour, `create-${cluster}`)
  await awaitNodes(tour, ['one', agent], site.k3s.version)
  await visit(tour, `/c/${cluster}`)
  await see(tour, cluster, /2\/2 Ready/)
}

/**
 * Gives a volume on `two` two backups, and returns the ID of the first. The command stands in for the
 * schedule.
 */
const fillVolume = async ({ site }: Tour): Promise<string> => {
  const one = site.lab.host('one')
  const backUp = async (text: string): Promise<string> => {
    await inPod(one, POD, `printf ${text} >/data/bill.txt`)
    await site.must(['volume', 'backup', 'home'], LONG)
    const [volume] = JSON.parse(await site.must(['get', 'volumes', 'home', '-o', 'json'])) as [Volume]
    return volume.backups[0]?.id ?? ''
  }
  await applyObjects(one, [namespaceObject('shop'), ...filesWorkload('shop', 'files', 'two')])
  const first = await backUp('open')
  await backUp('paid')
  await site.lab.host('two').must('grep paid /var/lib/rancher/k3s/storage/*/bill.txt')
  return first
}

const upgrade = async (tour: Tour, version: string): Promise<void> => {
  await visit(tour, '/c/home')
  await press(tour.page, /^Upgrade…/)
  await see(tour, 'upgrade', /Plan the upgrade/)
  await press(tour.page, /^Plan the upgrade/)
  expect.soft((await approve(tour, 'upgrade')).plan).toContain(`to ${version}`)
  await awaitNodes(tour, ['one', 'two'], version)
}

const replace = async (tour: Tour, version: string): Promise<void> => {
  const { site, page, hasVolume } = tour
  await site.lab.host('two').powerCut()
  await visit(tour, '/c/home')
  await see(tour, 'dead-agent', /Replace two…/)
  await page.select('.answer select', 'spare')
  await press(page, /^Replace two…/)
  const { plan, result } = await approve(tour, 'replace')
  await awaitNodes(tour, ['one', 'spare'], version)
  if (!hasVolume) return
  expect.soft(plan).toMatch(/shop\/files loses the writes since/)
  const [, host = 'one'] = /shop\/files is restored on (\w+)/.exec(result) ?? []
  expect.soft(result).toContain(`shop/files is restored on ${host}`)
  expect.soft(await inPod(site.lab.host('one'), POD, 'cat /data/bill.txt')).toBe('paid')
  expect
    .soft((await site.lab.host(host).sh('cat /var/lib/rancher/k3s/storage/*/bill.txt')).stdout)
    .toBe('paid')
}

/** Downloads the file from an older backup. */
const download = async (tour: Tour, backup: string): Promise<void> => {
  const { site, page } = tour
  const downloadPath = join(site.adminDir, 'downloads')
  const session = await page.browser().target().createCDPSession()
  await session.send('Browser.setDownloadBehavior', { behavior: 'allow', downloadPath })
  await visit(tour, '/c/home/snapshots')
  await press(page, /^Files/)
  await page.locator('::-p-xpath(//label[starts-with(., "Backup")]/select)').fill(backup)
  expect.soft(await see(tour, 'files', /bill\.txt/)).not.toMatch(/\btwo\b/)
  await press(page, /^Download$/)
  const file = join(downloadPath, 'bill.txt')
  expect.soft(await until(file, () => (existsSync(file) && readFileSync(file, 'utf8')) || null)).toBe('open')
}

const remove = async (tour: Tour): Promise<void> => {
  await visit(tour, '/c/home/spec')
  await press(tour.page, /^Delete cluster…/)
  const { plan } = await approve(tour, 'delete')
  if (tour.hasVolume) expect.soft(plan).toMatch(/deleted with home: shop\/files \(backed up/)
  for (const name of ['one', 'spare']) {
    const left = await tour.site.lab.host(name).sh('ls -d /usr/local/bin/k3s /var/lib/rancher/k3s')
    expect.soft(left.stdout).toBe('')
  }
}

/** Signs in, and collects the page's exceptions and the coordinator's internal errors. */
const openPage = async (site: Site, errors: string[]): Promise<Page> => {
  const browser = await openBrowser()
  onTestFinished(() => browser.close())
  const tunnel = await site.lab.tunnel({ address: site.lab.admin.address, port: 8443 })
  onTestFinished(() => tunnel.close())
  const page = await browser.newPage()
  page.on('pageerror', (error) => void errors.push(String(error)))
  page.on('response', (response) => {
    if (response.status() >= 500) errors.push(response.url())
  })
  const { hash } = new URL(await site.must(['open', '--for', '2h']))
  await page.goto(`https://127.0.0.1:${String(tunnel.port)}/sign-in${hash}`)
  return page
}

describe.skipIf(skipOrFail() || hasNoBrowser())('the web page, with real hosts', () => {
  // One test with soft assertions, so that a wrong text doesn't hide the later stages.
  test('a cluster is created, upgraded, recovered and deleted, and its hosts get another', async () => {
    const site = await openSite({ name: 'page', hosts: { one: null, two: null, spare: null } })
    onTestFinished(() => site.close())
    const next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    await site.must(['artifacts', 'import', next.path, '--version', next.version])
    const restic = findRestic()
    const arch = process.arch === 'arm64' ? 'arm64' : 'amd64'
    if (restic !== null) await site.must(['artifacts', 'import', restic, '--kind', 'restic', '--arch', arch])
    const errors: string[] = []
    const tour = { site, page: await openPage(site, errors), hasVolume: site.k3s.isReal }
    try {
      await enrol(tour)
      await create(tour, 'home', 'two')
      const backup = tour.hasVolume ? await fillVolume(tour) : null
      await upgrade(tour, next.version)
      await replace(tour, next.version)
      if (backup !== null) await download(tour, backup)
      await remove(tour)
      await create(tour, 'second', 'spare')
    } finally {
      await saveScreenshots(tour.page, 'last')
    }
    expect((await site.lab.host('one').sh('k3s kubectl get namespace shop')).stderr).toMatch(/not found/)
    expect(errors).toEqual([])
  })
})
