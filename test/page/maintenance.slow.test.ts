import type { Browser, Page } from 'puppeteer-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readWorkloads } from '../../packages/coordinator/src/clusters/workloads/read-workloads.ts'
import { runStateOf } from '../kit/coordinator/drive.ts'
import { enableInspections } from '../kit/coordinator/inspecting-host.ts'
import { maintenanceSiteOf } from '../kit/coordinator/maintenance-site.ts'
import { crashing } from '../kit/coordinator/use-health.ts'
import type { SiteFixture } from '../kit/coordinator/use-site.ts'
import { hasNoBrowser, openBrowser, pageTextOf, tabToAndPress, waitForText } from '../kit/page/browser.ts'
import { WebPageFixture, webPageClusterSpec } from '../kit/page/page-site.ts'

describe.skipIf(hasNoBrowser())('maintenance on the web page', { timeout: 120_000 }, () => {
  let browser: Browser
  let site: WebPageFixture
  let page: Page
  const visit = async (path: string, pattern: RegExp): Promise<void> => {
    await page.goto(site.url + path)
    await waitForText(page, pattern, 'main')
  }
  const plan = async (button: RegExp, headline: RegExp): Promise<void> => {
    await tabToAndPress(page, button)
    await waitForText(page, headline)
  }
  const hosts = () => maintenanceSiteOf({ coordinator: site.coordinator, site } as unknown as SiteFixture)
  const start = async (): Promise<void> => {
    await tabToAndPress(page, /^Approve/)
    await waitForText(page, /steps? (?:is|are) done/)
  }
  const approve = async (): Promise<void> => {
    await start()
    await hosts().untilRun('done')
  }
  const stepsOn = (name: string): readonly string[] =>
    site.hosts.find((host) => host.name === name)?.ledger.map(({ kind }) => kind) ?? []

  beforeAll(async () => {
    ;[browser, site] = await Promise.all([openBrowser(), WebPageFixture.open()])
    await site.enrol(6)
    await (await site.plan(webPageClusterSpec('node-1'))).approve()
    await site.until()
    for (const host of site.hosts.slice(3, 4))
      host.facts = { ...host.facts, rebootPending: { reasons: ['<b>libc6</b> was updated'] } }
    Object.assign(site.nodes['node-5'] ?? {}, { cordoned: true })
    await site.advanceSeconds(1)
    page = await site.signIn(browser)
  }, 120_000)
  afterAll(async () => {
    await browser.close()
    await site.close()
    if (site.errors.length > 0) throw new Error(site.errors.join('\n'))
  })

  it('a viewer sees the marks and the reasons as text, but no buttons', async () => {
    const profile = await browser.createBrowserContext()
    const viewer = await site.signIn(profile, await site.coordinator.token('viewer'))
    for (const [path, marks] of [
      ['/c/home', /node-4.*reboot pending.*node-5.*cordoned/],
      ['/h/node-4', /^node-4 is healthy.*A reboot is pending.*pending: <b>libc6<.b> was updated/],
      ['/h/node-6', /is free/],
    ] as const) {
      await viewer.goto(site.url + path)
      await waitForText(viewer, marks, 'main')
      expect(await pageTextOf(viewer, 'main')).not.toMatch(/Drain|Uncordon|Reboot[\w ]*…|Install OS/)
    }
    await profile.close()
  })

  it("a cluster's buttons each open a plan, and nothing happens before its approval", async () => {
    for (const [button, headline] of [
      [/^Reboot where needed…/, /^This plan reboots node-4/],
      [/^Reboot all hosts…/, /^This plan reboots node-1, node-4, node-5/],
      [/^Drain all hosts…/, /^This plan drains node-1, node-4, node-5/],
      [/^Uncordon 1 host…/, /^This plan uncordons node-5/],
      [/^Install OS updates…/, /^This plan installs all OS updates on node-1, node-4, node-5/],
    ] as const) {
      await visit('/c/home', /Drain all hosts/)
      await plan(button, headline)
    }
    await site.advanceSeconds(1)
    expect(site.hosts.flatMap(({ name }) => stepsOn(name)).join()).not.toMatch(/reboot|drain|cordon|packages/)
  })

  it("a host's buttons uncordon, update and drain only that host", async () => {
    await visit('/h/node-5', /It is cordoned/)
    await plan(/^Uncordon…/, /^This plan uncordons node-5/)
    await approve()
    await visit('/h/node-5', /^(?!.*cordoned)(?!.*Uncordon).*Install OS updates/)
    await plan(/^Install OS updates…/, /^This plan installs all OS updates on node-5/)
    await approve()
    await visit('/h/node-5', /Last update.*\(all\): curl, libc6/)
    await plan(/^Reboot…/, /^This plan reboots node-5/)
    await visit('/h/node-5', /Drain…/)
    await plan(/^Drain…/, /^This plan drains node-5/)
    await approve()
    await visit('/h/node-5', /It is cordoned/)
    expect(stepsOn('node-4')).not.toContain('packages.upgrade')
  })

  it('a run that waits for a workload names it, and a button skips the wait', async () => {
    const name = 'Deployment shop/<i>web</i>'
    const reports = {
      interruptions: { items: [], omitted: 0 },
      'running-jobs': { items: [], omitted: 0 },
      'node-workloads': { workloads: [{ name, ready: 2, isDaemonSet: false }], volumes: [], containers: [] },
      'late-workloads': { workloads: [{ name, problem: 'has 1 of 2' }], volumes: [] },
    }
    for (const { id } of site.hosts.slice(0, 1))
      enableInspections(site.coordinator, id, (topic) => reports[topic as keyof typeof reports])
    await visit('/h/node-4', /Drain…/)
    await plan(/^Drain…/, /^This plan drains node-4/)
    await start()
    const { pass } = hosts()
    for (let round = 0; round < 6; round += 1)
      await pass(5).then(() => readWorkloads(site.coordinator.context))
    await waitForText(page, /not back yet: Deployment shop.<i>web<.i> has 1 of 2/, 'main')
    expect(runStateOf(site.coordinator)).toBe('waiting')
    await tabToAndPress(page, /^Go on without waiting/)
    await expect.poll(() => pass(0).then(() => runStateOf(site.coordinator))).toBe('done')
  })

  it("pressing a server shows what its loss would stop, with the workloads' names as text", async () => {
    const lost = { name: 'StatefulSet shop/<i>db</i>', node: 'node-1', service: null, readyElsewhere: 0 }
    const workloads = [{ ...lost, outcome: 'held', evictionSeconds: null }]
    const report = { notReady: [], workloads, volumes: [], omitted: { workloads: 0, volumes: 0 } }
    for (const { id } of site.hosts)
      enableInspections(site.coordinator, id, (topic) => (topic === 'host-loss' ? report : new Error(topic)))
    await visit('/c/home', /Press a server/)
    await tabToAndPress(page, /^node-1/)
    await waitForText(page, /If node-1 died.*Waiting for node-1.*StatefulSet shop.<i>db<.i>/, 'main')
    expect(await page.$('.then i')).toBeNull()
  })

  it("a cluster's workloads are listed with the broken ones first, and with Kubernetes's reason as text", async () => {
    const healthy = {
      kind: 'Deployment',
      namespace: 'blog',
      name: 'web',
      state: '2/2 ready',
      isExempt: false,
    }
    const report = { items: [{ ...healthy, isComplete: true }], omitted: 0 }
    for (const host of site.hosts) {
      host.applications = [crashing('shop/web', { evidence: 'it exits with <i>1</i>' })]
      enableInspections(site.coordinator, host.id, (topic) =>
        topic === 'workloads' ? report : new Error(topic),
      )
    }
    await hosts().pass(60)
    await visit('/c/home', /Workloads and volumes.*shop.web.*exits with <i>1<.i>.*blog.web.*2.2 ready/)
    expect(await page.$('main i')).toBeNull()
  })

  it('a free host reboots after a second press', async () => {
    await visit('/h/node-6', /Reboot…/)
    await tabToAndPress(page, /^Reboot…/)
    await tabToAndPress(page, /^Reboot node-6 now/)
    await waitForText(page, /Rebooting…/, 'main')
    await site.serveUntil(waitForText(page, /It has rebooted/, 'main'))
    expect(stepsOn('node-6')).toContain('host.reboot')
  })
})
