import { API_ROLES } from '@drover/protocol'
import type { Browser, Page, ResponseForRequest } from 'puppeteer-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { startRebootRollout } from '../../packages/coordinator/src/automation/rollouts/kinds/reboot.ts'
import { enableInspections } from '../kit/coordinator/inspecting-host.ts'
import { createSignInLink } from '../kit/coordinator/sign-in.ts'
import {
  evaluateInPage,
  hasNoBrowser,
  openBrowser,
  pageTextOf,
  replaceText,
  tabTo,
  tabToAndPress,
  waitForText,
} from '../kit/page/browser.ts'
import { WebPageFixture, webPageClusterSpec } from '../kit/page/page-site.ts'

const THREE = webPageClusterSpec('node-1', 'node-2', 'node-3')
const BROKEN = {
  status: 500,
  body: JSON.stringify({ code: 'internal', message: 'it broke', requestId: 'r1' }),
}
const PHONE = { width: 390, height: 800 }
const WIDE = { width: 1_280, height: 720 }

type Reply = Partial<ResponseForRequest>

describe.skipIf(hasNoBrowser())('what the web page says', { timeout: 120_000 }, () => {
  let browser: Browser
  let site: WebPageFixture
  let page: Page
  /** Replaces the coordinator's response to an API path. */
  const replies = new Map<string, Reply | Promise<Reply>>()
  const requested = new Set<string>()

  /** Opens a screen without loading the page again. */
  const open = async (path: string, pattern = /./, tab = page): Promise<void> => {
    const go = (to: string) =>
      evaluateInPage(tab, `history.pushState(null, '', '${to}'); dispatchEvent(new Event('popstate'))`)
    await go('/nowhere')
    await waitForText(tab, /no such page/)
    await go(path)
    await waitForText(tab, /^(?!There is no such page)./)
    await waitForText(tab, pattern, 'main')
  }
  const settle = (tab = page) => tab.waitForNetworkIdle({ idleTime: 200, concurrency: 1 })

  beforeAll(async () => {
    ;[browser, site] = await Promise.all([openBrowser(), WebPageFixture.open(Date.UTC(2027, 2, 1, 8))])
    await site.enrol(6)
    await (await site.plan(THREE)).approve()
    await site.until()
    page = await site.signIn(browser)
    await page.emulateTimezone('Asia/Kolkata')
    await page.setRequestInterception(true)
    page.on('request', (request) => {
      const { pathname } = new URL(request.url())
      if (/^\/api\/v1\/(?!live|session)/.test(pathname)) requested.add(pathname)
      void Promise.resolve(replies.get(pathname)).then((reply) =>
        reply ? request.respond(reply) : request.continue(),
      )
    })
  }, 120_000)
  afterEach(() => {
    replies.clear()
    if (site.errors.length > 0) throw new Error(site.errors.splice(0).join('\n'))
  })
  afterAll(async () => {
    await browser.close()
    await site.close()
  })

  it.each(API_ROLES)(
    'a token for one cluster with the role %s signs in, and no link leads to a refusal',
    async (role) => {
      await using profile = await browser.createBrowserContext()
      const tab = await site.signIn(profile, await site.coordinator.token(role, { cluster: 'home' }))
      await waitForText(tab, /Clusters.*home/, 'main')
      const refused: string[] = []
      tab.on('response', (response) => {
        if (response.status() >= 400) refused.push(response.url())
      })
      const links = new Set(['/'])
      for (const link of links) {
        await open(link, /./, tab)
        await settle(tab)
        const found = await evaluateInPage<string[]>(
          tab,
          '[...document.querySelectorAll(\'a[href^="/"]\')].map((a) => a.pathname)',
        )
        for (const path of found) if (!/node-[2-9]/.test(path)) links.add(path)
      }
      expect([refused, links.has('/c/home/snapshots')]).toEqual([[], true])
    },
  )

  it('whichever read of a screen fails, the screen shows the error', async () => {
    const screens = ['/', '/h/node-1', '/log', '/tokens', '/alerts', '/rollouts', '/templates']
    const ofCluster = ['?if=node-1', '/snapshots', '/ports', '/spec', '/kubeconfig', '/upgrade']
    let failures = 0
    for (const screen of [...screens, ...ofCluster.map((path) => `/c/home${path}`)]) {
      await open('/phone')
      requested.clear()
      await open(screen)
      await settle()
      for (const path of Array.from(requested)) {
        replies.set(path, BROKEN)
        await open(screen, /Couldn't be read. It broke.*r1 Load again/)
        replies.clear()
        failures += 1
      }
    }
    expect(failures).toBeGreaterThan(25)
  })

  it("the workloads' section stays when no server can list them, and loads again on request", async () => {
    const list = { items: [], omitted: 2 }
    let answer: Error | typeof list = new Error('the API server is busy')
    for (const { id } of site.hosts.slice(0, 3)) enableInspections(site.coordinator, id, () => answer)
    await site.advanceSeconds(6)
    await open('/c/home', /Workloads and volumes Couldn't be read.*API server is busy/)
    answer = list
    await site.advanceSeconds(6)
    await page.locator('::-p-text(Load again)').click()
    await waitForText(page, /Workloads and volumes Name.*and 2 more/, 'main')
    expect(await pageTextOf(page, 'main')).not.toContain('API server is busy')
  })

  it("a run that can't be read any more is dated, and doesn't say that all is well", async () => {
    const plan = await site.plan(THREE.replace('node-5', 'node-5, node-6'))
    const { json } = await plan.approve()
    await open(plan.path, /Nothing for you to do/)
    replies.set(`/api/v1/runs/${String(json['id'])}`, BROKEN)
    await waitForText(
      page,
      /^This screen is out of date.Not updated since [\d:]+. It broke.*As of [\d:]+\d+ of \d+ steps are done/,
      'main',
    )
    expect(await pageTextOf(page, 'main')).not.toContain('Nothing for you to do')
    replies.clear()
    await waitForText(page, /^\d+ of \d+ steps are done/)
    await site.until()
  })

  it("a used link says so to a browser that is signed in, and a sign-out that doesn't arrive still signs out", async () => {
    await using profile = await browser.createBrowserContext()
    const link = `/sign-in#${await createSignInLink(site.coordinator, site.token)}`
    await (await site.tab(profile, link)).close()
    const tab = await site.tab(profile, link)
    await waitForText(tab, /^You are still signed in as anna. This link has already been used/, 'main')
    await tab.setOfflineMode(true)
    await tabToAndPress(tab, /^anna$/)
    await tabToAndPress(tab, /^Sign out/)
    await waitForText(tab, /^This browser is signed out, but its session couldn't be ended/)
    await tab.setOfflineMode(false)
    await tab.reload()
    await waitForText(tab, /./)
    expect(await pageTextOf(tab)).toBe('Sign in from a terminal.')
  })

  it("a host's log shows its newest line, or says that it is empty", async () => {
    const logOf = (lines: readonly string[]) => ({
      body: JSON.stringify({ host: 'node-1', unit: 'k3s', lines }),
    })
    replies.set(
      '/api/v1/hosts/node-1/logs',
      logOf(Array.from({ length: 100 }, (_, at) => `line ${String(at)}`)),
    )
    await open('/h/node-1', /Fingerprint/)
    await tabToAndPress(page, /^k3s$/)
    await waitForText(page, /line 99/, 'pre')
    const isEndVisible = `(() => {
      const end = new Range()
      end.selectNodeContents(document.querySelector('pre'))
      return end.getBoundingClientRect().bottom <= innerHeight + 1
    })()`
    expect(await evaluateInPage(page, isEndVisible)).toBe(true)
    replies.set('/api/v1/hosts/node-1/logs', logOf([]))
    await tabToAndPress(page, /^k3s$/)
    await waitForText(page, /The log of k3s is empty/, 'main')
  })

  it('the question before cancelling a rollout has only one button that says Cancel', async () => {
    const request = { freeHosts: [], options: {}, strategy: undefined, by: 'anna' }
    const { id } = await startRebootRollout(site.coordinator.context, {
      ...request,
      clusters: [{ cluster: 'home', hosts: [] }],
    })
    await open(`/rollouts/${id}`, /Cancel…/)
    await page.locator('::-p-text(Cancel…)').click()
    await waitForText(page, /Cancel the rollout/, 'main')
    await page.locator('main ::-p-text(Cancel)').click()
    await waitForText(page, /cancelled/)
    expect((await site.request(`GET /api/v1/rollouts/${id}`)).json['state']).toBe('cancelled')
  })

  it("a plan that is slow to arrive doesn't take the user from another screen", async () => {
    const { promise, resolve } = Promise.withResolvers<Reply>()
    replies.set('/api/v1/clusters/home/drain', promise)
    await open('/c/home', /Drain all hosts/)
    await page.locator('::-p-text(Drain all hosts)').click()
    await open('/tokens', /New token/)
    const arrived = page.waitForResponse((response) => response.url().endsWith('/drain'))
    resolve({ body: JSON.stringify({ cluster: 'home', id: `fc-${'a'.repeat(16)}` }) })
    await arrived
    await settle()
    expect(page.url()).toBe(`${site.url}/tokens`)
  })

  it('forms list lifetimes in order, and name a wrong field by its label', async () => {
    await open('/tokens', /Valid for/)
    expect(await pageTextOf(page, 'main')).toContain('1 day7 days30 days90 days')
    await tabTo(page, /^Owner/)
    await page.keyboard.type('a b')
    await tabToAndPress(page, /^Create token/)
    await waitForText(page, /^Owner: must be letters[^`]*most.$/, '.error-text')
    await open('/add', /Machines/)
    await tabTo(page, /^Machines/)
    await replaceText(page, 'two')
    await tabToAndPress(page, /^Create command/)
    await waitForText(page, /^Give a number of machines/, '.error-text')
  })

  it("a long headline continues below, times are the browser's, and sizes have a fitting unit", async () => {
    const text = `the backup of 2027-03-01 07:00 UTC is damaged: ${'and so on '.repeat(30)}`
    replies.set('/api/v1/rollouts', { status: 404, body: JSON.stringify({ message: text }) })
    await open('/rollouts', /damaged:and so on/)
    expect(await pageTextOf(page)).toBe('The backup of 12:30 is damaged:')
    const volume = { name: 'shop/data', state: 'ok', reason: null, backups: [{ at: 0, bytes: 20_000 }] }
    replies.set('/api/v1/clusters/home/volumes', { body: JSON.stringify({ volumes: [volume], error: null }) })
    await open('/c/home/snapshots', /shop.data.*20 kB/)
  })

  it("a snapshot that doesn't count as the restore point says why", async () => {
    await site.request('POST /api/v1/clusters/home/snapshots')
    for (const seconds of [1, 1, 1, 600]) await site.advanceSeconds(seconds)
    const [taken] = site.hosts.flatMap(({ facts }) => Object.values(facts.snapshots))
    site.hosts[0].facts.snapshots['sched-snapshot-20270301t0900z'] = taken
    await site.advanceSeconds(1)
    await open('/c/home/snapshots', /losing the last 10 min.*schedule/)
    expect(await pageTextOf(page, '.answer')).toContain(
      "doesn't count, because it was reported by only one server",
    )
  })

  it('on a phone, each value of a row has its label', async () => {
    await page.setViewport(PHONE)
    await open('/tokens', /Expires/)
    const labels =
      "[...document.querySelectorAll('td')].map((cell) => getComputedStyle(cell, '::before').content).join()"
    expect(await evaluateInPage(page, labels)).toMatch(/Role.*ID.*Expires/)
    await open('/', /Restore point/)
    expect(await evaluateInPage(page, labels)).toMatch(/Servers.*Nodes.*Address/)
    await page.setViewport(WIDE)
  })

  it("stale reports read as unknown, and an offline host's log says why it is missing", async () => {
    site.coordinator.clock.advance(60_000)
    await site.coordinator.plan()
    await open('/', /homeunknown\d nodes, state unknown/)
    await open('/c/home', /etcd Its state is unknown/)
    expect(await pageTextOf(page, 'main')).not.toMatch(/accept writes|is healthy/)
    await open('/h/node-1', /If it died, the effect would be unknown/)
    await site.pullPlug('node-4')
    await open('/h/node-4', /node-4 is offline, so Drover can't read its logs/)
  })
})
