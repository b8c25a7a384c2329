// Upkeep beside a goal that has stopped. After the upgrade's approval, every command only reads.
import { join } from 'node:path'
import type { RunResponse } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { type DhcpRouter, hasDnsmasq, startDhcp, waitForLease } from './dhcp.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { type K3sBinary, nextK3sBinary } from './drover/k3s-binary.ts'
import {
  type LabInternet,
  skipWithoutLabInternet,
  startLabInternet,
  trustLabInternet,
} from './drover/lab-internet.ts'
import { publishK3s, withdrawK3sBinary } from './drover/mock-releases.ts'
import { kubectl } from './drover/pods.ts'
import type { QuickStart } from './drover/quick-start.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SCENARIO = 'upgrade-new-address'
const SERVERS = ['one', 'three', 'two']
const NEW = '10.0.0.52'
const DISABLED = ['metrics-server']
const SPEC = `cluster: home
k3s: { version: v1.36 }
servers: { names: [one, two, three] }
options: { disable: [${DISABLED.join(', ')}] }`
/** Hosts repeat a failed download only every 10 minutes. */
const WAIT = { limitMs: 1_500_000, everyMs: 5000 }

const lacksTools = !hasDnsmasq() || (process.env['K3S_NEXT_BIN'] ?? '') === ''
if (lacksTools)
  process.stdout.write(`${SCENARIO}: skipped, because it needs K3S_NEXT_BIN and Debian's dnsmasq-base\n`)
const isSkipped =
  skipOrFail() ||
  lacksTools ||
  skipWithoutLabInternet(SCENARIO) ||
  skipWithoutApplications(SCENARIO, DISABLED)

describe.skipIf(isSkipped)("an upgrade whose download doesn't work", () => {
  let site: ApplicationSite
  let router: DhcpRouter
  let internet: LabInternet
  let next: K3sBinary
  let upgradeId: string

  /** The hosts get leases, and download k3s from the lab's GitHub. */
  const prepare = async (tour: QuickStart): Promise<QuickStart> => {
    const { lab, laptop, blocks } = tour
    router = await startDhcp(lab)
    internet = await startLabInternet(lab, { folder: join(laptop.home, '../internet') })
    publishK3s(internet, tour.k3s)
    await Promise.all(lab.hosts().map((host) => trustLabInternet(internet, host)))
    return { ...tour, blocks: { ...blocks, up: blocks.up.replace(` ${laptop.k3sOptions}`, '') } }
  }

  const listRuns = async (): Promise<readonly RunResponse[]> =>
    JSON.parse(await site.tour.type('drover get runs -o json')) as RunResponse[]

  const waitFor = (what: string, isTrue: () => Promise<boolean>): Promise<true> =>
    until(what, async () => (await isTrue().catch(() => false)) || null, {
      ...WAIT,
      saw: () => site.tour.type('{ drover status; drover get runs -o wide; } 2>&1 || true'),
    })

  const waitForRun = (what: string, matches: (run: RunResponse) => boolean): Promise<true> =>
    waitFor(what, async () => (await listRuns()).some(matches))

  const readNodes = async (field: string): Promise<readonly string[]> => {
    const path = `jsonpath={.items[*].status.${field}}`
    return (await kubectl(site.tour.lab.host('one'), ['get', 'nodes', '-o', path])).split(' ')
  }

  const expectServersOn = async ({ version }: K3sBinary): Promise<void> => {
    expect(await readNodes('nodeInfo.kubeletVersion')).toEqual(SERVERS.map(() => version))
    expect(await readNodes('addresses[0].address')).toEqual(['10.0.0.11', '10.0.0.13', NEW])
    expect(await etcdVotersOn(site.tour.lab.host('two'))).toEqual(SERVERS)
  }

  beforeAll(async () => {
    site = await openApplicationSite('new-address', ['one', 'two', 'three'], { spec: SPEC, prepare })
    next = await nextK3sBinary(internet.folder, site.tour.k3s)
  }, 1_800_000)
  afterAll(() => site.tour.close())

  test('stops', async () => {
    publishK3s(internet, next)
    withdrawK3sBinary(internet, next)
    const earlier = (await listRuns()).map(({ id }) => id)
    await site.type(`drover upgrade k3s home --to ${next.version} --yes`)
    upgradeId = (await listRuns()).find(({ id, kind }) => kind === 'spec' && !earlier.includes(id))?.id ?? ''
    await waitForRun('the upgrade to stop', ({ id, state }) => id === upgradeId && state === 'asking')
    expect(await site.type('drover status || true')).toContain('github.com returned 404')
  })

  test("doesn't keep the database's server from rejoining at a new address, with its old version", async () => {
    const two = site.tour.lab.host('two')
    const problems = await site.judge(async () => {
      await two.powerCut()
      await router.assign({ two: NEW })
      await two.boot()
      await waitForLease(two, NEW)
      await waitForRun('the move to end', ({ kind, state }) => kind === 'upkeep' && state === 'done')
    })
    await site.type('drover status || true')
    expect(problems).toEqual([])
    await expectServersOn(site.tour.k3s)
  })

  test('finishes by itself once the download works', async () => {
    const problems = await site.judge(async () => {
      publishK3s(internet, next)
      await waitForRun('the upgrade to end', ({ id, state }) => id === upgradeId && state === 'done')
    })
    expect(problems).toEqual([])
    await expectServersOn(next)
    await waitFor('a healthy cluster', async () =>
      (await site.tour.type('drover status')).includes('home is healthy'),
    )
  })
})
