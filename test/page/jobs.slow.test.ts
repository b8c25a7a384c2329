import { join } from 'node:path'
import type { Browser, Page } from 'puppeteer-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { volumesOf } from '../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { buildPageFiles, writePageFiles } from '../../scripts/package/page-files.ts'
import { enableInspections } from '../kit/coordinator/inspecting-host.ts'
import { createSignInLink } from '../kit/coordinator/sign-in.ts'
import { cacheRestic } from '../kit/coordinator/volume-host.ts'
import { buildClaim } from '../kit/coordinator/volume-site.ts'
import { runCliAgainst } from '../kit/cli/connected-io.ts'
import { changeTemplate, fleetLayout } from '../kit/model/fleet-events.ts'
import { type Layout, ModelSite } from '../kit/model/site.ts'
import { FIRST_VERSION, MINUTE, SNAPSHOTS } from '../kit/model/specs.ts'
import { emptyMemory } from '../kit/model/turn.ts'
import {
  hasNoBrowser,
  openBrowser,
  pageTextOf,
  press,
  replaceText,
  saveScreenshots,
  waitForText,
} from '../kit/page/browser.ts'
import { WebPageFixture, webPageClusterSpec } from '../kit/page/page-site.ts'

const HOME = `cluster: home
k3s: { version: ${FIRST_VERSION} }
servers: { names: [home-1, home-2, home-3] }
agents: { names: [home-4] }
snapshots: { schedule: '${SNAPSHOTS.cron}' }
volumeBackups: { schedule: '${SNAPSHOTS.cron}' }
`
const SHOPS = fleetLayout(3, 2)

/** `home` has its volume on its agent, home-5 is free, and box-3 isn't admitted. */
const LAYOUT: Layout = {
  places: [
    ...SHOPS.places,
    ...[1, 2, 3, 4, 5].map((n) => ({ name: `home-${n}`, ip: `10.0.0.1${n}`, site: 'home', role: 'any' })),
  ],
  createClusters: async (site) => {
    site.world.k3s.home.volume.node = 'home-4'
    await site.must('apply', '-f', site.writeSpec('home', HOME), '--yes')
    await SHOPS.createClusters(site)
  },
}

describe.skipIf(hasNoBrowser())('jobs on the web page', { timeout: 120_000 }, () => {
  let browser: Browser
  let page: Page
  /** Waits for text in the headline's section, which ends with the plan's button. */
  const see = async (name: string, pattern: RegExp, selector = '.answer'): Promise<void> => {
    await waitForText(page, pattern, selector)
    await saveScreenshots(page, name)
  }
  const approve = async (): Promise<void> => {
    for (const box of await page.$$('.answer > div > .tick input')) await box.click()
    await press(page, /^Approve/)
    await waitForText(page, /^\d+ of \d+ steps are done/)
  }
  beforeAll(async () => void (browser = await openBrowser()))
  afterAll(() => browser.close())

  describe('with simulated machines', () => {
    let template: ModelSite
    let site: ModelSite
    let url: string
    const visit = async (path: string): Promise<void> => {
      await page.goto('about:blank')
      await page.goto(`${url}/sign-in#${await createSignInLink(site.coordinator, site.token)}`)
      await waitForText(page, /Clusters/, 'main')
      await page.goto(url + path)
    }
    const lose = async (name: string): Promise<void> => {
      Object.assign(site.world.machines.find((one) => one.name === name) ?? {}, { power: 'lost' })
      await site.pass(3 * MINUTE)
    }
    const planReplacement = async (name: string, successor: string): Promise<void> => {
      await waitForText(page, new RegExp(`Replace ${name}…`), 'main')
      await page.select('.answer select', successor)
      await press(page, new RegExp(`^Replace ${name}…`))
      await waitForText(page, /^This plan (?!can't)/)
    }
    const finish = async (): Promise<void> => {
      await approve()
      await site.pass(10 * MINUTE)
      await waitForText(page, /^Completed/)
    }

    beforeAll(async () => {
      template = await ModelSite.createTemplate(0, LAYOUT)
      await writePageFiles(join(template.coordinator.root, 'assets'), await buildPageFiles())
    })
    afterAll(() => template.removeTemplate())
    beforeEach(async () => {
      site = await template.copy()
      url = await site.coordinator.app.listen({ host: '127.0.0.1', port: 0 })
      page = await browser.newPage()
    })
    afterEach(() => page.close().then(() => site.remove()))

    it("a dead agent is replaced from its cluster's screen, and the history shows each recovery's own result", async () => {
      await lose('home-4')
      await visit('/c/home')
      await see('dead-agent', /Replace home-4…/)
      await planReplacement('home-4', 'home-5')
      await see(
        'recovery-plan',
        /^This plan removes home-4.*adds 1 \w+ \(home-5\).*shop\/data loses the writes/,
      )
      await finish()
      await see('restored', /shop\/data is restored on home-1\. Its data is from .*\d\d:\d\d/)
      const first = new URL(page.url()).pathname
      await visit('/c/home/snapshots')
      await see('snapshots', /Backups.*shop\/datasaved.*Restore…/, 'main')
      expect.soft(await pageTextOf(page, 'main')).not.toContain('home-4')

      await lose('home-1')
      await visit('/h/home-1')
      await planReplacement('home-1', '-')
      await press(page, /^Start a replica empty/)
      await press(page, /^Start shop\/data with no data/)
      await saveScreenshots(page, 'replica')
      await finish()
      await see('empty', /shop\/data has started empty on home-/)
      await visit('/c/home/snapshots')
      await see('snapshots-2', /Backups.*Volumes.*Stored on/, 'main')
      expect.soft(await pageTextOf(page, 'main')).not.toContain('home-1')
      await visit(first)
      await waitForText(page, /shop\/data is restored on home-1/, '.answer')
      expect(await site.peek('describe', 'plan', first.slice(-19))).toContain(
        'shop/data is restored on home-1',
      )
    })

    it('a server that the spec names is replaced by a host that the user then chooses', async () => {
      await lose('home-2')
      await visit('/c/home')
      await press(page, /^Replace home-2…/)
      await see('choose', /^Choose what replaces home-2/)
      await planReplacement('home-2', 'home-5')
      await waitForText(page, /^This plan removes home-2.*adds 1 \w+ \(home-5\)/)
      await finish()
      expect(site.membersOf('home').map(({ name }) => name)).toEqual(['home-1', 'home-3', 'home-4', 'home-5'])
    })

    it("a template's dead box is replaced by a free one", async () => {
      Object.assign(site.world.machines[2], { site: 'shop-1' })
      await lose('box-1')
      await visit('/c/shop-1')
      await planReplacement('box-1', 'box-3')
      await see('box-plan', /snapshot \S+ is \d+ min old/)
      await page.type('.answer input[autocomplete]', 'shop-1')
      await finish()
      expect(site.membersOf('shop-1').map(({ name }) => name)).toEqual(['box-3'])
    })

    it('a box is admitted, and a stopped rollout shows the run of its broken box and goes on without it', async () => {
      await visit('/templates/shops')
      await see('admit', /Admit box-3/, 'main')
      await press(page, /^Admit box-3/)
      await waitForText(page, /Admitted\./, 'table')
      await site.pass(5 * MINUTE)
      expect(site.membersOf('shop-3').map(({ name }) => name)).toEqual(['box-3'])

      const memory = emptyMemory()
      await changeTemplate({ site, memory }, 'bad')
      const [{ rollout }] = memory.fleetChanges
      await site.pass(20 * MINUTE)
      await visit(`/rollouts/${rollout}`)
      await see('rollout', /Go on without shop-1/)
      await press(page, /^See its run/)
      await waitForText(page, /Approved by/, '.answer')
      expect(page.url()).toContain('/c/shop-1/plan/')
      await page.goBack()
      await page.locator('::-p-xpath(//tr[th="shop-3"]//button)').click()
      await press(page, /^Skip shop-3/)
      await waitForText(page, /shop-3\s*skipped/, 'table')
      await press(page, /^Go on without shop-1/)
      await waitForText(page, /running/)
      const { items } = (await site.api(`GET /api/v1/rollouts/${rollout}`)).json
      expect(items).toMatchObject([{ state: 'skipped' }, { state: 'pending' }, { state: 'skipped' }])
    })
  })

  describe('with scripted hosts', () => {
    let site: WebPageFixture
    const claims = ['cache', 'data', 'wal'].map((name) => {
      const local = { node: 'node-4', path: `/var/lib/rancher/k3s/storage/${name}` }
      return buildClaim(name, { volume: { name, local, restore: null } })
    })
    /** The backups of the set of shop/data and shop/wal are 2 min and 3 h old. */
    const backupsOf = ({ template, uid }: (typeof claims)[number], id: string) =>
      [2, 180].map((minutes, at) => ({
        snapshot: `${id}${String(at)}`.repeat(32),
        at: site.coordinator.clock.now() - minutes * MINUTE,
        claim: template,
        claimUid: uid,
        volume: template.name,
        host: site.hosts[3].id,
        hostName: 'node-4',
        mode: 'pause',
        load: null,
        bytes: 20_000,
        addedBytes: 1,
        database: null,
        set: { id: `set-${String(at)}`, claims: ['shop/data', 'shop/wal'] },
      }))

    beforeAll(async () => {
      site = await WebPageFixture.open()
      await cacheRestic(site.coordinator, null)
      await site.enrol(5)
      await (await site.plan(webPageClusterSpec('node-1'))).approve()
      await site.until()
      enableInspections(site.coordinator, site.hosts[0].id, (topic) =>
        topic === 'claims' ? { claims, hasMore: false, hasStopped: false } : new Error('not simulated'),
      )
      const { state } = site.coordinator.context
      Object.assign(volumesOf(state, state.clusters.get('home')), {
        backups: new Map([
          ['shop/data', backupsOf(claims[1], 'a')],
          ['shop/wal', backupsOf(claims[2], 'b')],
        ]),
      })
      page = await site.signIn(browser)
    })
    afterAll(async () => {
      await page.close()
      await site.close()
      if (site.errors.length > 0) throw new Error(site.errors.join('\n'))
    })

    it('a restore takes the selected backup for the whole set, and says so above its button', async () => {
      await page.goto(`${site.url}/c/home/snapshots`)
      await press(page, /^Files/)
      await page.locator('::-p-xpath(//label[starts-with(., "Backup")]/select)').fill('a1a1a1a1')
      await see('files', /20 kB/, 'main')
      await press(page, /^Restore with shop\/wal…/)
      await see('restore-plan', /^This plan replaces the data of shop\/data,\s*shop\/wal/)
      expect(await pageTextOf(page, '.answer')).toMatch(
        /of 3 h ago, from backup a1a1a1a1.*of 3 h ago, from backup b1b1b1b1.*Approve/,
      )
    })

    it('a drain names its host', async () => {
      await page.goto(`${site.url}/h/node-4`)
      await press(page, /^Drain…/)
      await see('drain', /^This plan drains node-4\./)
      expect(await pageTextOf(page, '.answer button')).toBe('Approve 2 steps')
    })

    it('a join command is revoked after a reload, and another says when it is used up', async () => {
      await page.goto(`${site.url}/add`)
      await press(page, /^Create command/)
      await see('join', /^Run this join command.*works for 3 more machines/)
      await page.reload()
      await see('join-reloaded', /is shown only once.*Revoke…/, 'main')
      await press(page, /^Revoke…/)
      await press(page, /^Revoke \w+$/)
      await waitForText(page, /^The join command is revoked/)
      expect((await site.request('GET /api/v1/tokens')).json).toContainEqual(
        expect.objectContaining({ usesLeft: 3, revokedAt: site.coordinator.clock.now() }),
      )
      await page.focus('.fields input')
      await replaceText(page, '1')
      await press(page, /^Create command/)
      await waitForText(page, /^Run this join command/)
      await site.enrol(6, new URL(page.url()).searchParams.get('join'))
      await see('join-used', /^The join command is used up.*node-6.*Describe a cluster/, 'main')
    })

    it('a deletion names each volume and an unreachable host, and the CLI does so before it asks', async () => {
      const volumes =
        /deleted with home: shop\/cache \(no backup\), shop\/data \(backed up \d min ago\), shop\/wal/
      await site.pullPlug('node-5')
      await page.goto(`${site.url}/c/home/spec`)
      await press(page, /^Delete cluster…/)
      await see('delete', volumes)
      expect(await pageTextOf(page, '.answer')).toMatch(/node-5: its Drover agent is unreachable/)
      const person = { coordinator: site.coordinator, token: site.token, isTerminal: true, typed: 'no' }
      const { code, out } = await runCliAgainst(person, ['delete', 'cluster', 'home'])
      expect([code, out.replaceAll(/\s+/g, ' ')]).toEqual([3, expect.stringMatching(volumes)])
    })

    it('a claim that a recovery has left is named, and can be started empty', async () => {
      await site.pullPlug('node-4')
      await site.advanceSeconds(60)
      const { json } = await site.request('POST /api/v1/clusters/home/recovery', {
        hosts: ['node-4', 'node-5'],
      })
      const token = await site.coordinator.token('operator')
      await runCliAgainst({ coordinator: site.coordinator, token }, ['approve', String(json['id']), '--yes'])
      await site.until()
      await page.goto(`${site.url}/c/home/plan/${String(json['id'])}`)
      await see('left', /^Completed.*shop\/cache has no volume: its volume waits for an admin/)
      await press(page, /^See the volumes/)
      await press(page, /^Start empty…/)
      await see('start-empty', /^This plan/)
      expect(await pageTextOf(page, '.answer')).toContain(
        'shop/cache is deleted, and created again with an empty volume',
      )
    })
  })
})
