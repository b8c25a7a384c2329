import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { partitionHost } from './drover/partition.ts'
import { kubectl } from './drover/pods.ts'
import type { QuickStart } from './drover/quick-start.ts'
import {
  bootUnderShop,
  cutPowerUnderShop,
  deployShop,
  listPodRows,
  missingForShop,
  openShopCluster,
  othersOf,
  turnOff,
  waitForSpread,
} from './drover/shop.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SCENARIO = 'application-failover'
const LONG = { timeout: 1_200_000 }
const WAIT = { limitMs: 300_000, everyMs: 1000 }

const missing = missingForShop()
if (missing !== null) process.stdout.write(`${SCENARIO}: skipped, because it ${missing}\n`)

const readinessOf = (server: Host, { name }: Host): Promise<string> =>
  kubectl(server, ['get', 'node', name, '-o', 'jsonpath={.status.conditions[?(@.type=="Ready")].reason}'])

const waitForReadiness = (server: Host, host: Host, reason: string): Promise<true> =>
  until(
    `${host.name} to be ${reason}`,
    async () => (await readinessOf(server, host).catch(() => '')) === reason || null,
    WAIT,
  )

describe.skipIf(skipOrFail() || missing !== null)('a shop on the quick start with a virtual IP', () => {
  let tour: QuickStart
  const shopPods = (server: Host) => listPodRows(server, 'app in (shop,stock,single,ledger)')
  const cutOff = (host: Host) =>
    partitionHost(tour, {
      one: host.address,
      others: [...othersOf(tour, host).map(({ address }) => address), tour.lab.admin.address],
      way: 'both',
    })

  beforeAll(async () => {
    tour = await openShopCluster(SCENARIO)
  }, LONG.timeout)
  afterAll(() => tour.close())

  test('CoreDNS and Traefik run on every host, and what-if names what would stop', LONG, async () => {
    const three = tour.lab.host('three')
    await waitForSpread(three, 3)
    await deployShop(three)
    const report = await tour.type('drover what-if three')
    expect(report).toMatch(/Deployment default\/single/)
    expect(report).toMatch(/StatefulSet default\/ledger/)
    expect(report).not.toMatch(/default\/stock|coredns|traefik/)
  })

  test(
    'a k3s that is stopped until Kubernetes notices loses no pod, and keeps the spread',
    LONG,
    async () => {
      const one = tour.lab.host('one')
      const three = tour.lab.host('three')
      const before = await shopPods(one)
      await three.must('systemctl stop k3s')
      await waitForReadiness(one, three, 'NodeStatusUnknown')
      await three.must('systemctl start k3s', { timeoutMs: WAIT.limitMs })
      await expect.poll(() => shopPods(one), { timeout: WAIT.limitMs }).toEqual(before)
      await waitForSpread(one, 3)
    },
  )

  test(
    'a host that is cut off briefly leaves its Services, and returns with the same pods',
    LONG,
    async () => {
      const one = tour.lab.host('one')
      const three = tour.lab.host('three')
      const before = await shopPods(one)
      const heal = await cutOff(three)
      await waitForReadiness(one, three, 'HostSilent')
      await heal()
      await waitForReadiness(one, three, 'KubeletReady')
      await expect.poll(() => shopPods(one), { timeout: WAIT.limitMs }).toEqual(before)
    },
  )

  test(
    'the StatefulSet of a host that stays cut off moves only once the host is declared off',
    LONG,
    async () => {
      const one = tour.lab.host('one')
      const three = tour.lab.host('three')
      const runsElsewhere = async (app: string): Promise<boolean> =>
        (await listPodRows(one, `app=${app}`).catch(() => [])).some(
          (pod) => pod.isReady && pod.node !== 'three',
        )
      await expect(tour.type('drover declare-off three --yes')).rejects.toThrow('three may still be running')
      const heal = await cutOff(three)
      await until('the single replica to move', async () => (await runsElsewhere('single')) || null, WAIT)
      expect(await listPodRows(one, 'app=ledger')).toMatchObject([{ node: 'three', isDeleted: false }])
      await expect
        .poll(() => tour.type('drover status || true'), { timeout: WAIT.limitMs, interval: 3000 })
        .toMatch(/default\/ledger[^]*drover declare-off three/)
      await three.powerCut()
      await heal()
      await tour.type('drover declare-off three --yes')
      await until('the StatefulSet to move', async () => (await runsElsewhere('ledger')) || null, WAIT)
      await bootUnderShop(three)
      await expect
        .poll(() => kubectl(one, ['get', 'node', 'three', '-o', 'jsonpath={.spec.taints}']), {
          timeout: WAIT.limitMs,
        })
        .toBe('')
      await waitForSpread(one, 3)
    },
  )

  test.each(['one', 'two'])(
    'DNS never fails when %s loses power, and the shop recovers',
    LONG,
    async (name) => {
      const victim = tour.lab.host(name)
      const errors = await cutPowerUnderShop(tour, victim)
      process.stdout.write(`${SCENARIO}: seconds of errors without ${name}: ${JSON.stringify(errors)}\n`)
      expect(errors.dns).toBe(0)
      expect(await readinessOf(othersOf(tour, victim)[0], victim)).toBe('HostSilent')
      await bootUnderShop(victim)
      await waitForSpread(victim, 3)
    },
  )

  test('turning it off leaves one replica of each', LONG, async () => {
    await turnOff(tour, 'workloadFailover')
    await waitForSpread(tour.lab.host('one'), 1)
    expect(await tour.type('drover status')).not.toContain('workloadFailover')
  })
})
