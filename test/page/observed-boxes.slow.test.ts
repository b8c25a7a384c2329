import { join } from 'node:path'
import type { Browser, Page } from 'puppeteer-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { buildPageFiles, writePageFiles } from '../../scripts/package/page-files.ts'
import { createSignInLink } from '../kit/coordinator/sign-in.ts'
import { cancelChange, changeTemplate, fleetLayout, openAll } from '../kit/model/fleet-events.ts'
import { ModelSite } from '../kit/model/site.ts'
import { MINUTE } from '../kit/model/specs.ts'
import { emptyMemory } from '../kit/model/turn.ts'
import { hasNoBrowser, openBrowser, pageTextOf, waitForEditorText, waitForText } from '../kit/page/browser.ts'

describe.skipIf(hasNoBrowser())("a template's boxes on the web page", { timeout: 120_000 }, () => {
  let browser: Browser
  let template: ModelSite
  let site: ModelSite
  let memory: ReturnType<typeof emptyMemory>
  let page: Page
  let url: string
  const signIn = async (): Promise<void> => {
    await page.goto(`${url}/sign-in#${await createSignInLink(site.coordinator, site.token)}`)
    await waitForText(page, /shop-1/, 'main')
  }
  const visit = async (path: string, pattern: RegExp): Promise<void> => {
    await page.goto(url + path)
    await waitForText(page, pattern, 'main')
  }
  const box = (name: string) => site.world.machines.find((machine) => machine.name === name) ?? {}

  beforeAll(async () => {
    ;[browser, template] = await Promise.all([openBrowser(), ModelSite.createTemplate(0, fleetLayout(3, 2))])
    await writePageFiles(join(template.coordinator.root, 'assets'), await buildPageFiles())
  }, 120_000)
  afterAll(async () => {
    await browser.close()
    template.removeTemplate()
  })
  beforeEach(async () => {
    site = await template.copy()
    memory = emptyMemory()
    url = await site.coordinator.app.listen({ host: '127.0.0.1', port: 0 })
    page = await browser.newPage()
  })
  afterEach(async () => {
    await page.close()
    await site.remove()
  })

  it('a box whose steps have failed shows the revision that it has, beside its goal', async () => {
    Object.assign(box('box-1'), { failingSteps: 100 })
    await changeTemplate({ site, memory }, 'good')
    await site.pass(20 * MINUTE)
    await cancelChange({ site, memory })
    await signIn()
    await visit('/templates/shops', /box-1\D*1 \(goal: 2\)/)
    expect(await site.must('describe', 'template', 'shops')).toMatch(/box-1 +1 \(goal: 2\)/)
  })

  it("a replaced rollout still shows its failed canary, and a template's counts add up", async () => {
    await changeTemplate({ site, memory }, 'bad')
    await site.pass(20 * MINUTE)
    await signIn()
    await visit('/templates/shops', /2 behind, 1 waiting; of these, 1 unhealthy/)
    await changeTemplate({ site, memory }, 'good')
    await site.pass(MINUTE)
    await visit(`/rollouts/${memory.fleetChanges[0]?.rollout ?? ''}`, /cancelled.*1 failed/s)
    expect(await pageTextOf(page, 'tbody tr')).toMatch(/shop-1.*failed.*canary.*DNS/)
  })

  it("a host that its cluster's deletion has left out isn't free, and a new cluster doesn't pick it", async () => {
    Object.assign(box('box-2'), { power: 'off' })
    await site.pass(3 * MINUTE)
    const body = { confirm: 'shop-2', without: ['box-2'] }
    const { id, hash } = (await site.api('POST /api/v1/clusters/shop-2/deletion', body)).json
    await signIn()
    await visit(`/c/shop-2/plan/${String(id)}`, /deletes shop-2, but leaves k3s and its data on box-2/)
    await site.api(`POST /api/v1/forecasts/${String(id)}/approve`, { hash })
    await site.pass(MINUTE)
    await openAll({ site, memory })
    await site.pass(MINUTE)
    await visit('/h/box-2', /is in no cluster, but has k3s.*data of shop-2.*sudo \S+k3s-uninstall.sh/)
    await visit('/hosts', /box-2\W*(?:Role)?has k3s/)
    await visit('/new', /Adopt/)
    await waitForEditorText(page, /names: \[box-3\]\s*$/)
    expect(await pageTextOf(page, 'table')).not.toContain('box-2')
    expect(await site.must('get', 'hosts')).toMatch(/box-2 .*<has-k3s>/)
  })
})
