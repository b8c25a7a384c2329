import { createPublicKey, hash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildSummaries } from '@drover/protocol/summary'
import { ROUTES } from '@drover/protocol'
import type { Browser, BrowserContext, Page } from 'puppeteer-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { callApi } from '../kit/coordinator/call-api.ts'
import { reportFacts } from '../kit/coordinator/scripted-host.ts'
import { createSignInLink } from '../kit/coordinator/sign-in.ts'
import {
  hasNoBrowser,
  evaluateInPage,
  openBrowser,
  tabToAndPress,
  waitForText,
  tabTo,
  pageTextOf,
  replaceText,
  waitForEditorText,
} from '../kit/page/browser.ts'
import { COMMENTED_SPEC, WebPageFixture, webPageClusterSpec } from '../kit/page/page-site.ts'
import { startRebootRollout } from '../../packages/coordinator/src/automation/rollouts/kinds/reboot.ts'

const THREE = webPageClusterSpec('node-1', 'node-2', 'node-3')

describe.skipIf(hasNoBrowser())('using the web page with only the keyboard', { timeout: 120_000 }, () => {
  let browser: Browser
  let profile: BrowserContext
  let site: WebPageFixture
  let page: Page
  const visit = async (path: string, pattern: RegExp): Promise<void> => (
    await page.goto(site.url + path),
    waitForText(page, pattern, 'main')
  )
  const runs = async (): Promise<number> =>
    ROUTES['run.list'].response.parse((await site.request('GET /api/v1/runs')).json).length

  beforeAll(async () => void (browser = await openBrowser()))
  afterAll(() => browser.close())
  beforeEach(async () => {
    ;[site, profile] = await Promise.all([WebPageFixture.open(), browser.createBrowserContext()])
    await site.enrol(6)
    await (await site.plan(webPageClusterSpec('node-1'))).approve()
    await site.until()
    page = await site.signIn(profile)
  })
  afterEach(async () => {
    await profile.close()
    await site.close()
    if (site.errors.length > 0) throw new Error(site.errors.join('\n'))
  })

  it("a user grows a cluster to three servers; if one loses power, the page shows the CLI's summary", async () => {
    expect(page.url()).toBe(`${site.url}/`)
    await tabToAndPress(page, /^home$/)
    await tabToAndPress(page, /^Spec$/)
    await waitForText(page, /^home matches its spec/)
    await expect
      .poll(() => evaluateInPage(page, 'document.activeElement.tagName + document.title'))
      .toMatch(/^H1home matches its spec/)
    await waitForEditorText(page, /^1$/, '.cm-lineNumbers > :nth-child(2)')
    await tabTo(page, /^Spec$/)
    await replaceText(page, THREE.replace('servers:', 'sevrers:'))
    await waitForEditorText(page, /sevrers.*\n.*did you mean servers/)
    await tabToAndPress(page, /Plan this change/)
    await waitForText(page, /Line 3 .*servers/, '#faults')
    await page.waitForSelector('.editor:focus-within')
    await replaceText(page, THREE)
    await tabToAndPress(page, /Plan this change/)
    await waitForText(
      page,
      /^This plan moves the data to etcd, restarts k3s on node-1, adds 2 servers \(.+\),.*so home will have 3 servers \(tolerates 1 failure\)/,
      'main',
    )
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /0 of \d+ steps are done/)
    await site.until()
    await waitForText(
      page,
      /^Completed the plan that moves the data to etcd, restarts k3s on node-1, adds 2 servers.*home has 3 servers \(tolerates 1 failure\)/,
      'main',
    )
    await page.keyboard.down('Control')
    await page.keyboard.press('k')
    await page.keyboard.up('Control')
    await page.keyboard.type('hom\n')
    await waitForText(page, /^home is healthy: 5\/5 nodes Ready, 3 servers \(tolerates 1 failure\)/)
    await site.pullPlug('node-2')
    await waitForText(
      page,
      /^node-2 has been down since [\d:]+. If one more server fails, home stops accepting writes/,
    )
    const live = ROUTES['live.read'].response.parse((await site.request('GET /api/v1/live')).json)
    expect((await pageTextOf(page)).replace(/\d\d:\d\d/, 'T')).toBe(
      buildSummaries(live, { clock: () => 'T' }, live.at)[0].sentence,
    )
    await tabTo(page, /^with /)
    await page.keyboard.type('node-6')
    await tabToAndPress(page, /Replace node-2…/)
    await waitForText(page, /^This plan removes node-2.*adds 1 \w+ \(node-6\)/, 'main')
  })

  it('the new-cluster form suggests an unused name, picks hosts, and refuses a name that exists', async () => {
    await visit('/new', /and 0 agents/)
    await waitForEditorText(
      page,
      /^# yaml-language-server.*\ncluster: home-2\n.*names: \[node-2, node-3, node-6\]/s,
    )
    await tabTo(page, /^server$/)
    await page.keyboard.press('ArrowRight')
    await waitForEditorText(page, /names: \[node-3, node-6\]\s+agents:\s+names: \[node-2\]/)
    await waitForText(page, /Use an odd number/, 'main')
    await page.setCacheEnabled(false)
    await page.setRequestInterception(true)
    page.on(
      'request',
      (request) => void (/code-editor|edit-spec/.test(request.url()) ? request.abort() : request.continue()),
    )
    await visit('/new', /Adopt/) // Without the editor's files, the text area remains.
    await page.focus('textarea')
    await replaceText(page, `${THREE}typo: 1`)
    await waitForText(page, /Line 10 typo/, '#faults')
    await tabToAndPress(page, /Plan this cluster/)
    await waitForText(page, /Cluster home exists already. Choose another name, such as home-2/, 'main')
    expect(page.url()).toBe(`${site.url}/new`)
  })

  it('browser tabs share one event stream and stay live after a tab closes or the coordinator restarts', async () => {
    await waitForText(page, /node-6/, 'main')
    await site.enrol(7)
    await waitForText(page, /node-7/, 'main') // Once this update appears, the first tab is known to be the one that reads the event stream.
    const streams: string[] = []
    site.coordinator.app.server.on('request', ({ url = '' }) => {
      if (url.includes('/live/changes')) streams.push(url)
    })
    const second = await site.tab(profile, '/hosts')
    await site.enrol(8)
    await waitForText(second, /^8 hosts/)
    expect(streams).toEqual([])
    await page.close()
    await site.enrol(9)
    await waitForText(second, /^9 hosts/)
    await site.coordinator.stop()
    await waitForText(second, /^The coordinator hasn't responded since/)
    expect(await pageTextOf(second, 'main')).toMatch(/As of [\d:]+ ?9 hosts/)
    await site.start()
    await site.enrol(10)
    await waitForText(second, /^10 hosts/)
    expect(streams).toHaveLength(1)
  })

  it('the page rejects an outdated plan, and starts one run when two users approve at the same time', async () => {
    const stale = await site.plan(THREE)
    await visit(stale.path, /Approve \d+/)
    await site.request('DELETE /api/v1/hosts/node-3')
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /This plan is out of date.*removed in the meantime. Nothing was done/, 'main')
    const plan = await site.plan(webPageClusterSpec('node-1', 'node-2', 'node-6'))
    await visit(plan.path, /Approve \d+/)
    await tabTo(page, /^Approve/)
    await Promise.all([plan.approve(), page.keyboard.press('Enter')])
    await waitForText(page, /This run moves the data to etcd, restarts k3s on node-1, adds 2 servers/, 'main')
    expect(await runs()).toBe(2)
  })

  it("an expired session can't approve a plan, and signing in again returns to that plan", async () => {
    const plan = await site.plan(THREE)
    await visit(plan.path, /Approve \d+/)
    await tabTo(page, /^Approve/)
    await site.advanceSeconds(31 * 60)
    await page.keyboard.press('Enter')
    await waitForText(page, /^Sign in from a terminal/)
    const link = `/sign-in#${await createSignInLink(site.coordinator, site.token)}`
    expect([(await site.tab(profile, link)).url(), await runs()]).toEqual([site.url + plan.path, 1])
    await waitForText(page, /^This plan .*adds 2 servers/)
    await using other = await browser.createBrowserContext()
    expect(await pageTextOf(await site.tab(other, link))).toMatch(/^This link has already been used/)
    await page.bringToFront()
    await tabToAndPress(page, /^anna$/)
    await tabToAndPress(page, /^Sign in on a phone/)
    await tabToAndPress(page, /^Create a link/)
    await waitForText(page, /^https:..10.0.0.1:8443.sign-in#/, '.command')
    const phone = await site.tab(other, `/sign-in${new URL(await pageTextOf(page, '.command code')).hash}`)
    await waitForText(phone, /^anna$/, '.who summary')
  })

  it('revoking a token names those that it has created, and again if there are more by then', async () => {
    const token = await site.coordinator.token('operator')
    const create = (name: string) =>
      callApi(site.coordinator, 'POST /api/v1/access', { token, body: { name, role: 'viewer' } })
    await create('wall')
    await visit('/tokens', /operator-person/)
    await page.locator('::-p-xpath(//tr[th="operator-person"]//button)').click()
    await waitForText(page, /This also revokes \w+, the viewer token of wall\./, 'table')
    await create('kiosk')
    await tabToAndPress(page, /^Revoke \w+ and 1 other token$/)
    await waitForText(page, /token of kiosk.*and 2 other tokens.*nothing was revoked/i, 'table')
    expect((await callApi(site.coordinator, 'GET /api/v1/access/own', { token })).status).toBe(200)
    await page.locator('::-p-text(and 2 other tokens)').click()
    await waitForText(page, /^1 API token is valid.*Revoked/, 'main')
  })

  it('approving a restore requires typing the cluster name, and viewers get no approve button', async () => {
    await visit('/c/home/snapshots', /Take a snapshot now/)
    await tabToAndPress(page, /Take a snapshot now/)
    await waitForText(page, /Taking it/, 'main')
    for (let round = 0; round < 3; round += 1) await site.advanceSeconds(1)
    await waitForText(page, /Taken.*anna.*Restore…/, 'main')
    await tabToAndPress(page, /Restore…/)
    await waitForText(page, /^This plan restores home from snapshot manual-/)
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /Type home first/, '[role=alert]')
    await using other = await browser.createBrowserContext()
    const viewer = await site.signIn(other, await site.coordinator.token('viewer'))
    await viewer.goto(page.url())
    await waitForText(viewer, /An admin can approve this/, 'main')
    expect([await pageTextOf(viewer, 'main button'), await runs()]).toEqual(['', 1])
    await visit('/tokens', /viewer-person/)
    await page.locator('::-p-xpath(//tr[th="viewer-person"]//button)').click()
    await page.waitForSelector('td .links button[aria-disabled=false]')
    await tabToAndPress(page, /^Revoke \w+$/)
    await waitForText(page, /^1 API token is valid.*Revoked/, 'main')
    await viewer.reload()
    await waitForText(viewer, /^Sign in from a terminal/)
  })

  it("the page renders HTML from a host as text, and computes ages from the coordinator's clock", async () => {
    const markup = '<img src=x onerror=alert(1)><b>`</code>`'
    const host = site.hosts[3]
    if (host === undefined) throw new Error('there is a node-4')
    Object.assign(host.facts.k3s ?? {}, { state: 'failed', lastFatal: markup })
    await reportFacts(site.coordinator, host, site.nodes)
    await visit(
      '/h/node-4',
      /^k3s on node-4 has exited.*<img src=x onerror=alert\(1\)><b>`<\/code>`.*k3s \d+ s ago/,
    )
    expect(await evaluateInPage(page, "document.querySelector('main img, .answer b')")).toBeNull()
    await expect(evaluateInPage(page, "document.body.innerHTML = '<b>'")).rejects.toThrow('TrustedHTML')
    site.errors.length = 0
    await visit('/h/node-44', /There is no host called node-44.Did you mean node-4/)
  })

  it("a user mutes and unmutes a host's condition, and gets from its remedy to the plan", async () => {
    const host = site.hosts[3]
    if (host === undefined) throw new Error('there is a node-4')
    Object.assign(host.facts.k3s ?? {}, { state: 'stopped' })
    host.health = { k3s: { status: 'failed', reason: 'K3sStopped', evidence: '<img src=x>' } }
    await reportFacts(site.coordinator, host, site.nodes)
    await visit('/c/home', /^k3s is stopped on node-4.*Plan the repair….*Overview/)
    await visit(
      '/h/node-4',
      /^k3s is stopped on node-4.*drover apply home.*K3sRunning has been False.*<img src=x>/,
    )
    expect((await pageTextOf(page, 'main')).match(/is stopped|Plan the repair/g)).toHaveLength(2)
    await tabToAndPress(page, /^All conditions/)
    await waitForText(page, /Mute alert/, 'main')
    await tabTo(page, /^Reason/)
    await page.keyboard.type('known')
    await tabToAndPress(page, /^Mute alert/)
    await waitForText(page, /has been False since [\d:]+. Muted by anna until .*: known/, 'main')
    await tabToAndPress(page, /^Unmute/)
    await waitForText(page, /^(?!.*Muted by).*Unmuted K3sRunning on node-4/, 'main')
    await tabToAndPress(page, /^Plan the repair/)
    await waitForText(page, /^This plan .*Approve \d+ step/, 'main')
    expect(await runs()).toBe(1)
  })

  it('the page shows a failing background task of the coordinator within a minute', async () => {
    await visit('/', /Hosts/)
    const failures = new Map([[null, { message: 'no room', since: 0, count: 9, retryAt: Infinity }]])
    const options = { summary: 'An example', everyMs: 1, nextRunAt: Infinity, lastRun: null, lastError: null }
    // The task fails only after the first findings have arrived, so the page has to ask again.
    await page.waitForFunction(
      "performance.getEntriesByType('resource').some(({ name }) => name.includes('/api/v1/findings'))",
    )
    site.coordinator.context.state.tasks.set('example', { ...options, state: 'idle', failures })
    await site.advanceSeconds(60)
    await expect
      .poll(() => evaluateInPage(page, "document.querySelector('main').textContent"))
      .toContain('no room')
  })

  it('the spec page names the host on which a cluster no longer matches its spec', async () => {
    const host = site.hosts[3]
    if (host === undefined) throw new Error('there is a node-4')
    await visit('/c/home/spec', /^home matches its spec/)
    Object.assign(host.facts, { config: null })
    await site.advanceSeconds(1)
    await expect.poll(() => pageTextOf(page)).toBe("home doesn't match its spec on node-4: plan it again.")
  })

  it('the plan page shows a fix for each warning, and each warning must be ticked before approval', async () => {
    await visit(
      (await site.plan(webPageClusterSpec('node-1').replace('node-4, node-5', 'node-4'))).path,
      /node-5.* Next: /,
    )
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /Tick every box first/, '[role=alert]')
    expect(await runs()).toBe(1)
    await tabToAndPress(page, / Next: /, 'Space')
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /This run removes node-\d/, 'main')
  })

  it('a user can discard a plan, delete a cluster, and see the ports that a bare one needs', async () => {
    await visit('/c/home/spec', /Maintenance/)
    await tabToAndPress(page, /^Release cluster/)
    await waitForText(page, /^This plan releases home/)
    await tabToAndPress(page, /^Discard/)
    await waitForText(page, /^This plan has been discarded/)
    await visit('/c/home/spec', /Maintenance/)
    await tabToAndPress(page, /^Delete cluster/)
    await waitForText(
      page,
      /^This plan may delete data that Drover couldn't list.*deletes home with all its data/,
    )
    await tabTo(page, /^Type home/)
    await page.keyboard.type('home')
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /This run .*deletes home/, 'main')
    await site.until()
    await waitForText(page, /^Completed the plan that .*deletes home.*Drover no longer manages home/, 'main')
    expect((await site.request('GET /api/v1/clusters')).json).toEqual([])
    await (await site.plan(webPageClusterSpec('node-1').replace(/^agents.*\n|firewall:[^]*/gm, ''))).approve()
    await site.until()
    await visit('/c/home/ports', /Ports that k3s needs.*6443/)
    expect(await pageTextOf(page, 'table')).not.toMatch(/On the agents|nothing|Anyone/)
  })

  it('the run page shows a failed step\'s error, and "Try again" continues the run', async () => {
    const spare = site.hosts[5]
    if (spare === undefined) throw new Error('there is a node-6')
    spare.script = ({ kind }) =>
      kind === 'k3s.start' ? { code: 'k3s.start', evidence: 'level=fatal msg="no"' } : null
    const plan = await site.plan(webPageClusterSpec('node-1').replace('node-5', 'node-5, node-6'))
    await plan.approve()
    await site.until('asking')
    await waitForText(page, /^The run on home needs attention/)
    await tabToAndPress(page, /See the run/)
    await waitForText(page, /Next: .*level=fatal msg="no"/, 'main')
    spare.script = () => null
    await tabToAndPress(page, /Try again/)
    await waitForText(page, /This run adds 1 agent/, 'main')
    await site.until()
    await waitForText(page, /^Completed/)
    expect(spare.facts.k3s?.state).toBe('active')
  })

  it('a user downloads a kubeconfig whose key stays in the browser, then plans an upgrade of the approved text', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-download-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    await (
      await browser.target().createCDPSession()
    ).send('Browser.setDownloadBehavior', {
      behavior: 'allow',
      downloadPath: folder,
      browserContextId: String(profile.id),
    })
    const sent: string[] = []
    page.on('request', (request) => void sent.push(request.postData() ?? ''))
    await visit('/c/home/kubeconfig', /Download kubeconfig/)
    await page.locator('button.first').click()
    await site.serveUntil(waitForText(page, /^Downloaded/))
    await expect
      .poll(() => readdirSync(folder).join(), { timeout: 45_000 })
      .toMatch(/^home-\w{6}\.kubeconfig$/)
    const text = readFileSync(join(folder, readdirSync(folder).join()), 'utf8')
    const key = createPublicKey(atob(/client-key-data: (.*)/.exec(text)?.[1] ?? ''))
    const id = `kc-${hash('sha256', key.export({ type: 'spki', format: 'der' })).slice(0, 16)}`
    expect(text).toContain('server: https://10.0.0.11:6443')
    expect(sent.join().match(/BEGIN [A-Z ]+/g)).toEqual(['BEGIN CERTIFICATE REQUEST'])
    await waitForText(page, new RegExp(id), 'table')
    await tabToAndPress(page, /^Revoke…/)
    await tabToAndPress(page, /^Revoke kc-/)
    await site.serveUntil(waitForText(page, /revoked$/, 'table'))
    await visit('/c/home/upgrade', /import folder/)
    await tabTo(page, /^Version/)
    await page.keyboard.type('1.36.4+k3s1')
    await waitForEditorText(page, /version: v1.36.4.k3s1, origin: file, sha256/)
    await tabTo(page, /^Spec$/)
    await page.keyboard.sendCharacter('# mine\n')
    await (await site.plan(COMMENTED_SPEC.replace(', node-2, node-3', ''))).approve()
    await site.until()
    await tabToAndPress(page, /^Plan this change/)
    await waitForText(page, /has changed since you opened it.*\+# Our cluster at home/, '[role=alert]')
    await waitForEditorText(page, /version: v1.36.4.k3s1, origin: file, sha256/)
    await visit('/c/home', /Upgrade…/)
    await tabToAndPress(page, /^Upgrade…/)
    await waitForText(page, /Plan the upgrade/, 'main')
    const sentPlan = page.waitForRequest((request) => request.url().includes('/home/forecast'))
    await tabToAndPress(page, /^Plan the upgrade/)
    expect((await sentPlan).url()).toMatch(/\?base=\w+$/)
    // Every release has the same checksum here, so the hosts already have its binary.
    await waitForText(page, /^This plan changes k3s\..*\+ +version: v1.36.4.k3s1/s, 'main')
    const { json } = await site.request(`GET /api/v1/forecasts/${String(page.url().split('/').at(-1))}/spec`)
    expect(json['text']).toBe(COMMENTED_SPEC.replace(', node-2, node-3', '').replace('36.2', '36.4'))
  })

  it('a user finds a rollout, and pauses, resumes and cancels it', async () => {
    const rollout = await startRebootRollout(site.coordinator.context, {
      clusters: [{ cluster: 'home', hosts: [] }],
      freeHosts: [],
      options: {},
      strategy: undefined,
      by: 'anna',
    })
    await tabToAndPress(page, /^Rollouts$/)
    await waitForText(page, /reboot hosts\s*running/, 'table')
    await visit(`/rollouts/${rollout.id}`, /home\s*pending/)
    for (const [button, state] of [
      [/^Pause/, /paused\./],
      [/^Resume/, /running\./],
    ] as const) {
      await tabToAndPress(page, button)
      await waitForText(page, state)
    }
    await tabToAndPress(page, /^Cancel…/)
    await tabToAndPress(page, /^Cancel the rollout/)
    await waitForText(page, /home\s*skipped\s*the rollout was cancelled/, 'table')
    expect((await site.request(`GET /api/v1/rollouts/${rollout.id}`)).json['state']).toBe('cancelled')
  })

  it('a user finds a template, and why a host has no cluster yet', async () => {
    const template = `template: shops\nselect: { role: shop }\nk3s: { version: v1.36.2+k3s1 }\n`
    await site.request('POST /api/v1/hosts/node-6/labels', { set: { role: 'shop' } })
    const { json } = await site.request('POST /api/v1/templates/shops/rollouts', {
      template,
      file: 'shops.yaml',
    })
    const rollout = `/api/v1/rollouts/${String(json['id'])}`
    const { hash } = (await site.request(`GET ${rollout}/plan`)).json
    expect(await site.request(`POST ${rollout}/approve`, { hash })).toMatchObject({ status: 200 })
    await tabToAndPress(page, /^Templates$/)
    await waitForText(page, /shops\s*1\s*role=shop\s*1 waiting/, 'table')
    await tabToAndPress(page, /^shops$/)
    await waitForText(page, /node-6\s*it isn't admitted yet: drover approve host node-6/, 'table')
  })

  it('the page points to the CLI when JavaScript is disabled', async () => {
    await page.setJavaScriptEnabled(false)
    await page.goto(`${site.url}/c/home`)
    expect(await evaluateInPage(page, 'document.body.innerText')).toBe(
      'This page needs JavaScript. Without it, run drover status.',
    )
  })
})
