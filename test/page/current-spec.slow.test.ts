import type { Browser, Page } from 'puppeteer-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  evaluateInPage,
  hasNoBrowser,
  openBrowser,
  pageTextOf,
  replaceText,
  waitForEditorText,
  waitForText,
} from '../kit/page/browser.ts'
import { COMMENTED_SPEC, WebPageFixture } from '../kit/page/page-site.ts'

describe.skipIf(hasNoBrowser())('editing a spec on the web page', { timeout: 120_000 }, () => {
  let browser: Browser
  let site: WebPageFixture
  let page: Page
  const visit = async (path: string, pattern: RegExp): Promise<void> => {
    await page.goto(site.url + path)
    await waitForText(page, pattern, 'main')
  }
  const press = async (label: string, pattern: RegExp): Promise<void> => {
    await page.locator(`main :is(a, button)::-p-text(${label})`).click()
    await waitForText(page, pattern, 'main')
  }
  const type = async (text: string): Promise<void> => {
    await waitForEditorText(page, /cluster: /)
    await page.focus('.editor >>> .cm-content')
    await replaceText(page, text)
  }
  const approvedText = async (): Promise<string> =>
    String((await site.request('GET /api/v1/clusters/home/spec')).json['text'])
  const changeElsewhere = async (from: string, to: string): Promise<void> => {
    await (await site.plan((await approvedText()).replace(from, to))).approve()
    await site.until()
  }

  beforeAll(async () => {
    ;[browser, site] = await Promise.all([openBrowser(), WebPageFixture.open()])
    await site.enrol(6)
    await (await site.plan(`${COMMENTED_SPEC}\nsnapshots: { keep: 10 }\n`)).approve()
    await site.until()
    page = await site.signIn(browser)
  }, 120_000)
  afterAll(async () => {
    await browser.close()
    await site.close()
    if (site.errors.length > 0) throw new Error(site.errors.join('\n'))
  })

  it("an old Spec tab shows the newer change, keeps the user's text, and plans only once that is seen", async () => {
    await visit('/c/home/spec', /Plan this change/)
    await type(`${await approvedText()}storesBackups: false\n`)
    await changeElsewhere('keep: 10', 'keep: 30')
    await press('Plan this change', /changed since you opened it.*-snapshots: . keep: 10.*\+snap.*30/s)
    await waitForEditorText(page, /keep: 10[^]*storesBackups: false/)
    expect(page.url()).toMatch(/spec$/)
    await type(`${await approvedText()}storesBackups: false\n`)
    await press('Go on with my text', /^(?!.*changed since)/s)
    await press('Plan this change', /This plan changes storesBackups\./)
  })

  it('going back from a plan keeps the edit, until that is approved or discarded', async () => {
    await visit('/c/home/spec', /Plan this change/)
    await type(`${await approvedText()}offlineAlertAfter: 2h\n`)
    await press('Plan this change', /This plan changes offlineAlertAfter/)
    await page.goBack()
    await waitForEditorText(page, /offlineAlertAfter: 2h/)
    await press('Plan this change', /This plan changes offlineAlertAfter/)
    await press('Approve', /steps are done|Completed/)
    await site.until()
    await waitForText(page, /^Completed/)
    await expect.poll(() => evaluateInPage(page, 'Object.values(sessionStorage).join()')).not.toContain('2h')
    await changeElsewhere('2h', '3h')
    await visit('/c/home/spec', /Plan this change/)
    await waitForEditorText(page, /offlineAlertAfter: 3h/)
    expect(await pageTextOf(page, 'main')).not.toMatch(/changed since|Discard my edit/)
    await type('cluster: nothing')
    await press('Discard my edit', /^(?!.*Discard my edit)/s)
    await waitForEditorText(page, /offlineAlertAfter: 3h/)
  })

  it('a change of a comment alone is saved without a run', async () => {
    const text = (await approvedText()).replace('Saturdays', 'Sundays')
    const run = site.coordinator.context.state.runs.get('home')?.id
    await visit('/c/home/spec', /Plan this change/)
    await type(text)
    await press('Plan this change', /only the spec's comments/)
    await press('Save the text', /text is saved/)
    expect([await approvedText(), site.coordinator.context.state.runs.get('home')?.id]).toEqual([text, run])
    await visit('/c/home/spec', /History.*changes the spec's comments or layoutanna/)
  })

  it('"Edit its spec" opens the Spec screen of a cluster that exists, with the text of the plan', async () => {
    const { path } = await site.plan((await approvedText()).replace('node-5', 'node-55'))
    await visit(path, /can't be approved/)
    await press('Edit its spec', /Plan this change/)
    await waitForEditorText(page, /node-55/)
    expect(await pageTextOf(page, 'main')).not.toMatch(/changed since/)
  })

  it("after a replacement, the spec's text differs only in the host's name", async () => {
    const text = await approvedText()
    await site.pullPlug('node-2')
    const body = { hosts: ['node-2'], with: ['node-6'] }
    const { id, hash } = (await site.request('POST /api/v1/clusters/home/recovery', body)).json
    await site.request(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
    await site.until()
    await visit('/c/home/spec', /Plan this change/)
    await waitForEditorText(page, /Our cluster at home[^]*node-1, node-6, node-3/)
    expect(await approvedText()).toBe(text.replace('node-2', 'node-6'))
    await press('Plan this change', /Nothing to do/)
  })

  it('an old Upgrade tab shows the newer change and keeps it, and a stopped upgrade is called that', async () => {
    await visit('/c/home/upgrade', /Plan the upgrade/)
    await changeElsewhere('keep: 30', 'keep: 40')
    // Hosts install a release only if its hash is new.
    const read = async (url: string) => ({ url, text: `${'b'.repeat(64)}  k3s\n`, failure: null })
    Object.assign(site.coordinator.context, { releases: { read } })
    await press('Plan the upgrade', /changed since you opened it.*\+snapshots: . keep: 40/s)
    await press('Plan the upgrade', /This plan upgrades k3s from \S+ to v1.36.4.k3s1 on node-1, node-\d/)
    await press('Approve', /0 of \d+ steps are done/)
    await site.request(
      `POST /api/v1/runs/${String(site.coordinator.context.state.runs.get('home')?.id)}/cancel`,
    )
    for (const seconds of [1, 100, 100, 100]) await site.advanceSeconds(seconds)
    await visit('/', /upgrade was stopped, so k3s on .* is still v1.36.2.*k3s v1.36.2.k3s1 .goal: v1.36.4/s)
    await visit('/c/home', /Overview.*v1.36.2.k3s1 .goal: v1.36.4/s)
    await visit('/c/home/upgrade', /The upgrade to v1.36.4.k3s1 was stopped; home runs k3s v1.36.2/)
    await press('Continue the upgrade', /Approve \d+ steps/)
    expect(await approvedText()).toContain('keep: 40')
  })
})
