import { setTimeout as wait } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { buildPageFiles, isLoadedOnDemand } from '../scripts/package/page-files.ts'
import { reportFacts } from '../test/kit/coordinator/scripted-host.ts'
import { signIn } from '../test/kit/coordinator/sign-in.ts'
import { hasNoBrowser, evaluateInPage, openBrowser, waitForText } from '../test/kit/page/browser.ts'
import { WebPageFixture, webPageClusterSpec } from '../test/kit/page/page-site.ts'
import { median, formatMegabytes, type BenchRow } from './row.ts'
import type { EventStreamReaderJob } from './sessions/messages.ts'
import { nextChildMessage, forkBenchProcess } from './sessions/child-process.ts'

type Page = Awaited<ReturnType<WebPageFixture['tab']>>

const HOSTS = 1_000
const PAGES = 100
const TIMES = 7
/** The number of changes in one day, at one change every ten seconds. */
const CHANGES = 8_640

const ms = (all: readonly number[]): string => `${median(all).toFixed(0)} ms`

/**
 * Page script that records the first frame in which each element appears. `console.timeStamp` makes Chromium
 * emit its metrics at that point.
 */
const WATCH = `for (const what of ['h1', 'table']) new MutationObserver((_, self) => {
  if (!document.querySelector(what)) return
  self.disconnect()
  requestAnimationFrame(() => { window[what + 'At'] = performance.now(); console.timeStamp(what) })
}).observe(document, { subtree: true, childList: true, characterData: true })`

/**
 * Milliseconds from receiving the document to the first frame that shows an element, and the script time
 * within that period.
 */
type RenderTiming = { readonly took: number; readonly script: number }
type Load = { readonly sentence: RenderTiming; readonly tables: RenderTiming }

const load = async (page: Page, url: string): Promise<Load> => {
  await page.goto('about:blank')
  await wait(500) // don't count the browser's process startup against the page
  const spent = new Map<string, number>()
  const both = new Promise((end) =>
    page.on('metrics', ({ title, metrics }) => {
      if (spent.set(title, (metrics.ScriptDuration ?? 0) * 1000).size === 2) end(page.off('metrics'))
    }),
  )
  await page.goto(url)
  await both
  const until = async (what: string): Promise<RenderTiming> => ({
    took: await evaluateInPage<number>(
      page,
      `${what}At - performance.getEntriesByType('navigation')[0].responseEnd`,
    ),
    script: spent.get(what) ?? NaN,
  })
  return { sentence: await until('h1'), tables: await until('table') }
}

/** Loads the page several times, and returns a function that formats the medians of one timing. */
const loads = async (page: Page, url: string): Promise<(figure: keyof RenderTiming) => string> => {
  const all: Load[] = []
  while (all.length < TIMES) all.push(await load(page, url))
  return (figure) =>
    `${ms(all.map(({ sentence }) => sentence[figure]))} (with the tables ${ms(all.map(({ tables }) => tables[figure]))})`
}

const measureFirstSummary = async (
  page: Page,
  site: WebPageFixture,
  of: string,
): Promise<readonly BenchRow[]> => {
  const plain = await loads(page, site.url)
  await page.emulateCPUThrottling(4)
  const slowed = await loads(page, site.url)
  await page.emulateCPUThrottling(null)
  return [
    { name: `page: first sentence after the document, ${of}`, value: plain('took'), limit: '<= 300 ms' },
    { name: `page: the same, slowed 4 x, ${of}`, value: slowed('took'), limit: '<= 1 s' },
    { name: `page: script until then, slowed 4 x, ${of}`, value: slowed('script'), limit: '<= 100 ms' },
  ]
}

const changeToScreen = async (page: Page, site: WebPageFixture, path: string): Promise<BenchRow> => {
  const took: number[] = []
  const host = site.hosts[500]
  await page.goto(site.url + path)
  for (let time = 0; host !== undefined && time < TIMES; time += 1) {
    await wait(1_300)
    const words = `stopped ${path.length}-${String(time)}`
    Object.assign(host.facts.k3s ?? {}, { state: 'failed', lastFatal: words })
    await evaluateInPage(
      page,
      `window.seen = new Promise((end) => new MutationObserver((_, self) => {
      if (document.querySelector('main').textContent.includes('${words}')) requestAnimationFrame(() => (self.disconnect(), end(Date.now())))
    }).observe(document.body, { subtree: true, childList: true, characterData: true })), 0`,
    )
    await reportFacts(site.coordinator, host, site.nodes)
    const startedAt = Date.now()
    await waitForText(page, new RegExp(words), 'main')
    took.push((await evaluateInPage<number>(page, 'seen')) - startedAt)
  }
  return { name: `page: a change among 1,000 hosts to ${path}`, value: ms(took), limit: '<= 100 ms' }
}

/**
 * Measures the page's memory after a day of changes, delivered over the BroadcastChannel as if from another
 * tab.
 */
const memoryAfterADay = async (page: Page, site: WebPageFixture): Promise<BenchRow> => {
  await page.goto(site.url)
  await waitForText(page, /./)
  const { text } = await site.request('GET /api/v1/live')
  await evaluateInPage(
    page,
    `(async ({ seq, at, hosts }) => {
    const channel = new BroadcastChannel('drover-live')
    for (let n = 0; n < ${String(CHANGES)}; n += 1) {
      const host = { ...hosts[n % hosts.length], freeMb: n, silentSince: n % 97 ? null : at }
      channel.postMessage({ change: { after: seq + n, seq: seq + n + 1, at: at + n * 10000, hosts: [host] } })
      if (n % 10 === 0) await new Promise((next) => setTimeout(next))
    }
  })(${text})`,
  )
  await (await page.createCDPSession()).send('HeapProfiler.collectGarbage')
  const { JSHeapUsedSize = 0, Nodes = 0 } = await page.metrics()
  return {
    name: 'page: memory after a day of changes',
    value: `${formatMegabytes(JSHeapUsedSize / 1e6)}, ${String(Nodes)} nodes`,
    limit: '<= 50 MB',
  }
}

/**
 * Measures CPU use, in percent of a core, while every host reports every 30 s and one host changes each
 * second.
 */
const shareOfCore = async (site: WebPageFixture): Promise<number> => {
  const before = process.cpuUsage()
  const startedAt = performance.now()
  for (const [at, host] of site.hosts.entries()) {
    if (at % 33 === 32) Object.assign(host.facts.k3s ?? {}, { state: 'failed', lastFatal: String(startedAt) })
    await reportFacts(site.coordinator, host, host.facts.k3s?.role === 'server' ? site.nodes : {})
    await wait(Math.max(0, startedAt + at * 30 - performance.now()))
  }
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 10 / (performance.now() - startedAt)
}

const costOfPages = async (site: WebPageFixture): Promise<BenchRow> => {
  const without = await shareOfCore(site)
  const token = await site.coordinator.token('viewer')
  const { json } = await site.request('GET /api/v1/live')
  const sessions = []
  for (let count = 0; count < PAGES; count += 1)
    sessions.push((await signIn(site.coordinator, token)).headers)
  const readers = forkBenchProcess('readers', [])
  readers.send({
    url: `${site.url}/api/v1/live/changes?after=${String(json['seq'])}`,
    sessions,
  } satisfies EventStreamReaderJob)
  await nextChildMessage(readers)
  await wait(3_000)
  const more = (await shareOfCore(site)) - without
  readers.kill()
  return {
    name: 'page: 100 open pages, 1,000 hosts',
    value: `${more.toFixed(1)} % of a core, beside ${without.toFixed(1)} % without`,
    limit: '<= 5 %',
  }
}

const createCluster = async (site: WebPageFixture, hosts: number): Promise<void> => {
  await site.enrol(hosts)
  const agents = site.hosts.slice(3).map(({ name }) => name)
  const spec = webPageClusterSpec('node-1', 'node-2', 'node-3')
    .replace('node-4, node-5', agents.join())
    .replace('/24', '/16, pods: 10.128.0.0/12')
    .replace(/firewall:.*/s, '')
  const { status, text } = await (await site.plan(spec)).approve()
  if (status !== 201) throw new Error(text)
  await site.until()
}

/** Measures the web page's size, its response times, and the load that it puts on the coordinator. */
export const measureWebPage = async (): Promise<readonly BenchRow[]> => {
  const bytes = [...(await buildPageFiles())].reduce(
    (sum, [name, file]) => sum + (isLoadedOnDemand(name) ? 0 : gzipSync(file, { level: 9 }).length),
    0,
  )
  const rows: BenchRow[] = [
    {
      name: 'page: the files of a first visit, gzip -9',
      value: `${(bytes / 1000).toFixed(1)} kB`,
      limit: '<= 60 kB',
    },
  ]
  if (hasNoBrowser()) return rows
  const [site, browser] = await Promise.all([WebPageFixture.open(), openBrowser()])
  try {
    await createCluster(site, 5)
    const page = await site.signIn(browser)
    await page.evaluateOnNewDocument(WATCH)
    rows.push(...(await measureFirstSummary(page, site, '5 hosts')))
    await page.goto('about:blank')
    await createCluster(site, HOSTS)
    rows.push(...(await measureFirstSummary(page, site, '1,000 hosts')))
    rows.push(
      await changeToScreen(page, site, '/'),
      await changeToScreen(page, site, '/hosts'),
      await memoryAfterADay(page, site),
    )
    await page.close()
    return [...rows, await costOfPages(site)]
  } finally {
    await browser.close()
    await site.close()
  }
}
