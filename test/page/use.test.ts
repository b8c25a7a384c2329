import { answers } from '@drover/protocol/say'
import { SHAPES } from '@drover/protocol'
import type { Browser, BrowserContext, Page } from 'puppeteer-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { tellFacts } from '../kit/coordinator/scripted-host.ts'
import { linkFor } from '../kit/coordinator/sign-in.ts'
import { hasNoBrowser, inPage, openBrowser, press, sees, tabTo, textOf } from '../kit/page/browser.ts'
import { PageSite, specOf } from '../kit/page/page-site.ts'

const THREE = specOf('node-1', 'node-2', 'node-3')

describe.skipIf(hasNoBrowser())('using the web page with only the keyboard', { timeout: 120_000 }, () => {
  let browser: Browser
  let profile: BrowserContext
  let site: PageSite
  let page: Page
  const visit = async (path: string, words: RegExp): Promise<void> => (
    await page.goto(site.url + path),
    sees(page, words, 'main')
  )
  const runs = async (): Promise<number> =>
    SHAPES['run.list'].answer.parse((await site.ask('GET /api/v1/runs')).json).length

  beforeAll(async () => void (browser = await openBrowser()))
  afterAll(() => browser.close())
  beforeEach(async () => {
    ;[site, profile] = await Promise.all([PageSite.open(), browser.createBrowserContext()])
    await site.enrol(6)
    await (await site.plan(specOf('node-1'))).approve()
    await site.until()
    page = await site.signIn(profile)
  })
  afterEach(async () => {
    await profile.close()
    await site.close()
    if (site.errors.length > 0) throw new Error(site.errors.join('\n'))
  })

  it('grows a cluster to three servers, and shows the same summary as the CLI when one loses power', async () => {
    expect(page.url()).toBe(`${site.url}/`)
    await press(page, /^home$/)
    await press(page, /^Spec$/)
    await sees(page, /^home matches its spec/)
    await expect
      .poll(() => inPage(page, 'document.activeElement.tagName + document.title'))
      .toMatch(/^H1home matches its spec/)
    const type = async (spec: string): Promise<void> => {
      await inPage(page, "document.querySelector('textarea').select()")
      await page.keyboard.sendCharacter(spec)
      await press(page, /Plan this change/)
    }
    await page.focus('textarea')
    await type(THREE.replace('servers:', 'sevrers:'))
    await sees(page, /Line 3 .*servers/, '#faults')
    await type(THREE)
    await sees(page, /^This plan adds 2 servers and moves the data to etcd, so home can lose 1/)
    await press(page, /^Approve/)
    await sees(page, /0 of \d+ steps are done/)
    await site.until()
    await sees(page, /^Done: home has 3 servers and can lose 1/)
    await page.keyboard.down('Control')
    await page.keyboard.press('k')
    await page.keyboard.up('Control')
    await page.keyboard.type('hom\n')
    await sees(page, /^All is well: home can lose 1 of its 3 servers/)
    await site.pullPlug('node-2')
    await sees(page, /^node-2 has been down since [\d:]+. home can't lose another server/)
    const live = SHAPES['live.read'].answer.parse((await site.ask('GET /api/v1/live')).json)
    expect((await textOf(page)).replace(/\d\d:\d\d/, 'T')).toBe(
      answers(live, { clock: () => 'T' }, live.at)[0].sentence,
    )
    await tabTo(page, /^with /)
    await page.keyboard.type('node-6')
    await press(page, /Plan a replacement/)
    await sees(page, /^This plan adds 1 server and removes 1 server/)
  })

  it('suggests an unused name for a new cluster, and refuses one that exists', async () => {
    await visit('/new', /Take over/)
    expect(await inPage(page, "document.querySelector('textarea').value")).toMatch(/^cluster: home-2\n/)
    await page.focus('textarea')
    await inPage(page, "document.querySelector('textarea').select()")
    await page.keyboard.sendCharacter(THREE)
    await press(page, /Plan this cluster/)
    await sees(page, /Cluster home exists already. Choose another name, such as home-2/, 'main')
    expect(page.url()).toBe(`${site.url}/new`)
  })

  it('shares one event stream between tabs, and survives closing the reading tab and a coordinator restart', async () => {
    await sees(page, /node-6/, 'main')
    await site.enrol(7)
    await sees(page, /node-7/, 'main') // the first tab is now reading the stream
    const streams: string[] = []
    site.coordinator.app.server.on(
      'request',
      ({ url = '' }) => void (url.includes('/live/changes') && streams.push(url)),
    )
    const second = await site.tab(profile, '/hosts')
    await site.enrol(8)
    await sees(second, /^8 hosts/)
    expect(streams).toEqual([])
    await page.close()
    await site.enrol(9)
    await sees(second, /^9 hosts/)
    await site.coordinator.stop()
    await sees(second, /^The coordinator hasn't responded since/)
    expect(await textOf(second, 'main')).toMatch(/At [\d:]+ ?9 hosts/)
    await site.start()
    await site.enrol(10)
    await sees(second, /^10 hosts/)
    expect(streams).toHaveLength(1)
  })

  it('rejects an outdated plan, and starts one run when two users approve at the same time', async () => {
    const stale = await site.plan(THREE)
    await visit(stale.path, /Approve \d+/)
    await site.ask('DELETE /api/v1/hosts/node-3')
    await press(page, /^Approve/)
    await sees(page, /This plan is out of date.*removed in the meantime. Nothing was done/, 'main')
    const plan = await site.plan(specOf('node-1', 'node-2', 'node-6'))
    await visit(plan.path, /Approve \d+/)
    await tabTo(page, /^Approve/)
    await Promise.all([plan.approve(), page.keyboard.press('Enter')])
    await sees(page, /^This run adds 2 servers/)
    expect(await runs()).toBe(2)
  })

  it('approves nothing after the session expires, and returns to the plan after signing in again', async () => {
    const plan = await site.plan(THREE)
    await visit(plan.path, /Approve \d+/)
    await tabTo(page, /^Approve/)
    await site.pass(31 * 60)
    await page.keyboard.press('Enter')
    await sees(page, /^Sign in from a terminal/)
    const link = `/sign-in#${await linkFor(site.coordinator, site.token)}`
    expect([(await site.tab(profile, link)).url(), await runs()]).toEqual([site.url + plan.path, 1])
    await sees(page, /^This plan adds/)
    await using other = await browser.createBrowserContext()
    expect(await textOf(await site.tab(other, link))).toMatch(/^This link has already been used/)
  })

  it('requires typing the cluster name to restore, and shows viewers no approve button', async () => {
    await visit('/c/home/snapshots', /Take a snapshot now/)
    await press(page, /Take a snapshot now/)
    await sees(page, /Taking it/, 'main')
    for (let round = 0; round < 3; round += 1) await site.pass(1)
    await sees(page, /Taken.*anna.*Plan a restore/, 'main')
    await press(page, /Plan a restore/)
    await sees(page, /^This plan restores home from snapshot manual-/)
    await press(page, /^Approve/)
    await sees(page, /Type home first/, '[role=alert]')
    await using other = await browser.createBrowserContext()
    const viewer = await site.signIn(other, await site.coordinator.token('viewer'))
    await viewer.goto(page.url())
    await sees(viewer, /An admin can approve this/, 'main')
    expect([await textOf(viewer, 'main button'), await runs()]).toEqual(['', 1])
  })

  it("renders markup from a host as text, and computes ages from the coordinator's clock", async () => {
    const [markup, host] = ['<img src=x onerror=alert(1)><b>`</code>`', site.hosts[3]]
    if (host === undefined) throw new Error('there is a node-4')
    Object.assign(host.facts.k3s ?? {}, { state: 'failed', lastFatal: markup })
    await tellFacts(site.coordinator, host, site.nodes)
    await visit('/h/node-4', /node-4: k3s failed: <img src=x onerror=alert\(1\)><b><\/code>.*k3s \d+ s ago/)
    expect(await inPage(page, "document.querySelector('main img, h1 b')")).toBeNull()
    await expect(inPage(page, "document.body.innerHTML = '<b>'")).rejects.toThrow('TrustedHTML')
    site.errors.length = 0
    await visit('/h/node-44', /There is no host called node-44.Did you mean node-4/)
  })

  it('shows a new finding about the coordinator within a minute', async () => {
    await visit('/', /Hosts/)
    const failures = new Map([[null, { message: 'no room', since: 0, count: 9, retryAt: Infinity }]])
    const about = { summary: 'An example', everyMs: 1, nextRunAt: Infinity, lastRun: null, lastError: null }
    await page.waitForNetworkIdle({ concurrency: 1 })
    site.coordinator.context.world.tasks.set('example', { ...about, state: 'idle', failures })
    await site.pass(60)
    await expect.poll(() => inPage(page, "document.querySelector('main').textContent")).toContain('no room')
  })

  it('names the host on which a cluster no longer matches its spec', async () => {
    const host = site.hosts[3]
    if (host === undefined) throw new Error('there is a node-4')
    await visit('/c/home/spec', /^home matches its spec/)
    Object.assign(host.facts, { config: null })
    await site.pass(1)
    await expect.poll(() => textOf(page)).toBe("home doesn't match its spec on node-4: plan it again.")
  })

  it('requires acknowledging each warning before approval, and shows the next step for it', async () => {
    await visit(
      (await site.plan(specOf('node-1').replace('node-4, node-5', 'node-4'))).path,
      /node-5.* Next: /,
    )
    await press(page, /^Approve/)
    await sees(page, /Tick every box first/, '[role=alert]')
    expect(await runs()).toBe(1)
    await press(page, / Next: /, 'Space')
    await press(page, /^Approve/)
    await sees(page, /^This run removes 1 agent/)
  })

  it('discards a plan, and follows a deletion until the cluster is gone', async () => {
    await visit('/c/home/spec', /Other plans/)
    await press(page, /^Plan to let go/)
    await sees(page, /^This plan lets go of home/)
    await press(page, /^Discard/)
    await sees(page, /^This plan has been discarded/)
    await visit('/c/home/spec', /Other plans/)
    await press(page, /^Plan to delete it/)
    await sees(page, /^This plan deletes home with all its data/)
    await tabTo(page, /^Type home/)
    await page.keyboard.type('home')
    await press(page, /^Approve/)
    await sees(page, /^This run deletes home/)
    await site.until()
    await sees(page, /^Done: Drover no longer has home/)
    expect((await site.ask('GET /api/v1/clusters')).json).toEqual([])
  })

  it("shows a failed step's error, and continues the run on retry", async () => {
    const spare = site.hosts[5]
    if (spare === undefined) throw new Error('there is a node-6')
    spare.script = ({ kind }) =>
      kind === 'k3s.start' ? { code: 'k3s.start', evidence: 'level=fatal msg="no"' } : null
    const plan = await site.plan(specOf('node-1').replace('node-5', 'node-5, node-6'))
    await plan.approve()
    await site.until('asking')
    await sees(page, /^The run on home asks you what to do/)
    await press(page, /See the run/)
    await sees(page, /Next: .*level=fatal msg="no"/, 'main')
    spare.script = () => null
    await press(page, /Try again/)
    await sees(page, /^This run adds 1 agent/)
    await site.until()
    await sees(page, /^Done/)
    expect(spare.facts.k3s?.state).toBe('active')
  })

  it('points to the CLI when JavaScript is disabled', async () => {
    await page.setJavaScriptEnabled(false)
    await page.goto(`${site.url}/c/home`)
    expect(await inPage(page, 'document.body.innerText')).toBe(
      'This page needs JavaScript. Without it, run drover status.',
    )
  })
})
