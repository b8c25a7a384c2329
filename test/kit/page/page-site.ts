import { mkdtempSync, rmSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { SnapshotFact } from '@drover/protocol'
import type { BrowserContext, Page } from 'puppeteer-core'
import { buildPageFiles, writePageFiles } from '../../../scripts/package/page-files.ts'
import { callApi, type TestResponse } from '../coordinator/call-api.ts'
import { createTestClock } from '../coordinator/clock.ts'
import { startTestCoordinator, type TestCoordinator } from '../coordinator/coordinator.ts'
import {
  connectAllHosts,
  advanceSecondsUntil,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
} from '../coordinator/drive.ts'
import {
  disconnectHost,
  enrolWithToken,
  enrolHost,
  makeScriptedHost,
  processOrders,
} from '../coordinator/scripted-host.ts'
import type { ScriptedHost, ScriptedNodes } from '../coordinator/scripted-host-types.ts'
import { createSignInLink } from '../coordinator/sign-in.ts'
import { enableUsageReports } from '../coordinator/usage-host.ts'
import { waitForText } from './browser.ts'

/** The spec of `home` with these servers, and node-4 and node-5 as agents. */
export const webPageClusterSpec = (...servers: readonly string[]): string =>
  SMALL_SPEC.replace('{ select: { role: server } }', `{ names: [${servers.join(', ')}] }`)
    .replace('{ select: { role: worker } }', '{ names: [node-4, node-5] }')
    .replace(
      'snapshots: false',
      'firewall:\n  admins: [10.0.0.0/28]\n  expose:\n    - { ports: [80, 443], to: anyone, on: agents }',
    )

/** A spec of `home` as a user would write it, with comments and a release from upstream. */
export const COMMENTED_SPEC = `# Our cluster at home
${webPageClusterSpec('node-1', 'node-2', 'node-3').replace(/^k3s: .*/m, 'k3s:\n  version: "v1.36.2+k3s1" # upgrade on Saturdays')}`

/** The newest release of each channel. Tests never contact upstream. */
const CHANNELS: Readonly<Record<string, string>> = { 'v1.36': 'v1.36.4+k3s1', 'v1.37': 'v1.37.4+k3s1' }

/** The page is built once for all tests of a process. */
const built: { files?: ReturnType<typeof buildPageFiles> } = {}

/** A local coordinator that serves the web page, with scripted hosts and a manually advanced clock. */
export class WebPageFixture {
  readonly hosts: ScriptedHost[] = []
  readonly nodes: ScriptedNodes = {}
  /** The errors that pages have thrown or logged. */
  readonly errors: string[] = []
  coordinator: TestCoordinator
  token = ''
  #port = 0
  readonly #snapshots = new Map<string, SnapshotFact>()
  readonly #assets: string

  private constructor(coordinator: TestCoordinator, assets: string) {
    this.coordinator = coordinator
    this.#assets = assets
  }

  /** Starts a coordinator with no hosts and an admin named anna. */
  static async open(now?: number): Promise<WebPageFixture> {
    const assetsFolder = mkdtempSync(join(tmpdir(), 'drover-page-'))
    await writePageFiles(assetsFolder, await (built.files ??= buildPageFiles()))
    const site = new WebPageFixture(
      await startTestCoordinator({ assetsFolder, clock: createTestClock(now) }),
      assetsFolder,
    )
    const expiresAt = site.coordinator.clock.now() + 365 * 86_400_000
    site.token = await site.coordinator.token('admin', { owner: 'anna', expiresAt })
    await site.#listen()
    return site
  }

  async #listen(): Promise<void> {
    Object.assign(this.coordinator.context, {
      channels: { read: async (url: string) => ({ url, version: CHANNELS[url] ?? 'v1.36.2+k3s1' }) },
      releases: { read: async (url: string) => ({ url, text: `${'a'.repeat(64)}  k3s\n`, failure: null }) },
    })
    await this.coordinator.app.listen({ host: '127.0.0.1', port: this.#port })
    this.#port = (this.coordinator.app.server.address() as AddressInfo).port
  }

  /** Returns a snapshot's metadata as it was first reported, so its timestamp stays the same in later reports. */
  #stamp(snapshot: SnapshotFact): SnapshotFact {
    const first = this.#snapshots.get(snapshot.name) ?? { ...snapshot, at: this.coordinator.clock.now() }
    this.#snapshots.set(snapshot.name, first)
    return first
  }

  get #site(): ScriptedFleet {
    return { hosts: this.hosts as unknown as ScriptedFleet['hosts'], nodes: this.nodes }
  }

  get url(): string {
    return `https://127.0.0.1:${String(this.#port)}`
  }

  /** Enrols hosts up to node-N. Each gets its own join token unless `tokenId` is given. */
  async enrol(upTo: number, tokenId?: string): Promise<void> {
    for (let at = this.hosts.length + 1; at <= upTo; at += 1) {
      const host = makeScriptedHost({
        name: `node-${String(at)}`,
        ip: `10.0.${String((at + 10) >> 8)}.${String((at + 10) & 255)}`,
      })
      this.hosts.push({ ...host, stamp: (snapshot) => this.#stamp(snapshot) })
      await (tokenId === undefined
        ? enrolHost(this.coordinator, host)
        : enrolWithToken(this.coordinator, host, tokenId))
      enableUsageReports(this.coordinator, host.id, () => ({
        cpuPercent: 4 + ((at * 17) % 40),
        memoryUsedMb: 1_200 + ((at * 1_300) % 5_000),
        memoryMb: 8_192,
        diskUsedMb: 11_200,
        diskMb: 51_200,
      }))
    }
    // Enrolling creates API tokens that expire within a day. Delete them, so the page doesn't warn about
    // them.
    await this.coordinator.context.db.deleteFrom('api_token').where('owner', '=', 'operator-person').execute()
  }

  request(line: Parameters<typeof callApi>[1], body?: object): Promise<TestResponse> {
    return callApi(this.coordinator, line, { token: this.token, body })
  }

  /** Plans a spec. Returns the plan's page path and a function that approves it. */
  async plan(
    spec: string,
  ): Promise<{ readonly path: string; readonly approve: () => Promise<TestResponse> }> {
    this.coordinator.clock.advance(1)
    const { json, text } = await this.request('POST /api/v1/clusters/home/forecast', { spec })
    const id = json['id']
    if (typeof id !== 'string') throw new Error(text)
    return {
      path: `/c/home/plan/${id}`,
      approve: () => this.request(`POST /api/v1/forecasts/${id}/approve`, { hash: json['hash'] }),
    }
  }

  /** Advances time until the plan execution (run) of cluster `home` is in this state. */
  until(state = 'done'): Promise<void> {
    return advanceSecondsUntil(this.coordinator, this.#site, {
      until: () => runStateOf(this.coordinator) === state,
      maxSeconds: 200,
    })
  }

  /** Advances the clock, lets the hosts execute their steps, and reconciles. */
  async advanceSeconds(seconds: number): Promise<void> {
    this.coordinator.clock.advance(seconds * 1_000)
    for (const host of this.hosts) await processOrders(this.coordinator, host, this.nodes)
    await this.coordinator.plan()
  }

  /** Lets the hosts execute their steps until `promise` settles, for a request that waits for a host. */
  async serveUntil(promise: Promise<unknown>): Promise<void> {
    const settled = promise.then(() => true)
    while (!(await Promise.race([settled, pause(20, false)])))
      for (const host of this.hosts) await processOrders(this.coordinator, host, this.nodes)
  }

  /** Cuts a host's power and lets the other hosts detect it. */
  async pullPlug(name: string): Promise<void> {
    const alive = this.hosts.filter((host) => host.name !== name)
    for (const host of this.hosts) if (!alive.includes(host)) await disconnectHost(this.coordinator, host)
    for (const host of alive)
      Object.assign(host.facts, { peers: alive.map(({ ip }) => ip.replaceAll('.', '')) })
    Object.assign(this.nodes[name] ?? {}, { ready: false })
    await this.advanceSeconds(60)
  }

  /** Restarts a stopped coordinator at the same address. */
  async start(): Promise<void> {
    const { root, clock } = this.coordinator
    this.coordinator = await startTestCoordinator({ root, clock, assetsFolder: this.#assets })
    await connectAllHosts(this.coordinator, this.#site)
    await this.#listen()
  }

  /** Opens a new tab at a path. */
  async tab(browser: Pick<BrowserContext, 'newPage'>, path: string): Promise<Page> {
    const page = await browser.newPage()
    page.on('pageerror', (error) => void this.errors.push(String(error)))
    page.on('console', (line) => {
      if (line.type() === 'error' && !line.text().startsWith('Failed to load')) this.errors.push(line.text())
    })
    await page.goto(this.url + path)
    await waitForText(page, /./)
    return page
  }

  /** Opens a new tab with a sign-in link, as `drover open` does. */
  async signIn(browser: Pick<BrowserContext, 'newPage'>, token = this.token): Promise<Page> {
    return this.tab(browser, `/sign-in#${await createSignInLink(this.coordinator, token)}`)
  }

  async close(): Promise<void> {
    await this.coordinator.remove()
    rmSync(this.#assets, { recursive: true })
  }
}
