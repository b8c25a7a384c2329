import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type DhcpRouter, hasDnsmasq, startDhcp, waitForLease } from './dhcp.ts'
import { kubectl } from './drover/pods.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { skipOrFail } from './skip-or-fail.ts'

const LONG = { timeout: 1_200_000 }
const POLL = { timeout: 600_000, interval: 5000 }
const NEW = '10.0.0.51'

if (!hasDnsmasq()) process.stdout.write("new-lease: skipped, because it needs Debian's dnsmasq-base\n")

describe.skipIf(skipOrFail() || !hasDnsmasq())('the quick start on hosts with DHCP leases', () => {
  let tour: QuickStart
  let router: DhcpRouter

  beforeAll(async () => {
    tour = await openQuickStart({
      name: 'new-lease',
      hosts: ['one', 'two', 'three'].map((name) => ({ name })),
    })
    router = await startDhcp(tour.lab)
    await tour.type(tour.blocks.install)
  }, LONG.timeout)
  afterAll(() => tour.close())

  test('drover up names the leases, and refuses a network that a host lacks', LONG, async () => {
    await expect(tour.type(`${tour.blocks.up} --network wg0 --yes`)).rejects.toThrow(
      'root@10.0.0.11 has no IPv4 address on wg0; it has 10.0.0.11/24 on eth0',
    )
    const output = await tour.type(`${tour.blocks.up} --network eth0 --yes`)
    expect(output).toContain('root@10.0.0.13 have their addresses from DHCP')
    expect(await tour.type('cat home.yaml')).toMatch(/network:\n {2}node: eth0/)
  })

  test("the coordinator's server boots with a new lease, and is back without a command", LONG, async () => {
    const one = tour.lab.host('one')
    const two = tour.lab.host('two')
    await tour.type('kubectl create namespace before')
    await one.powerCut()
    await router.assign({ one: NEW })
    await one.boot()
    await waitForLease(one, NEW)
    const address = ['get', 'node', 'one', '-o', 'jsonpath={.status.addresses[0].address}']
    await expect.poll(() => kubectl(two, address).catch(() => ''), POLL).toBe(NEW)
    expect(await tour.type('drover status 2>&1')).toContain(`It has moved to https://${NEW}:8443`)
    await expect.poll(() => tour.type('drover status'), POLL).toContain('home is healthy')
    expect(await tour.type('drover join-command --quiet')).toContain(`https://${NEW}:8443`)
    expect(await tour.type('kubectl get namespace before -o name')).toContain('namespace/before')
  })

  test('the saved login reaches that host, whose key ssh knows only by its old address', LONG, async () => {
    await tour.lab.host('one').must('systemctl start ssh; systemctl stop drover-coordinator')
    expect(await tour.type('drover coordinator restore --yes 2>&1')).toContain(`root@${NEW}`)
    await expect.poll(() => tour.type('drover status'), POLL).toContain('home is healthy')
  })

  test('two servers swap their addresses, and the printed command moves the cluster', LONG, async () => {
    const swapped: Record<string, string> = { two: '10.0.0.13', three: '10.0.0.12' }
    const hosts = Object.keys(swapped).map((name) => tour.lab.host(name))
    const status = () => tour.type('drover status 2>&1 || true').then((text) => text.replaceAll(/\s+/g, ' '))
    await tour.type('kubectl create namespace before-swap')
    await Promise.all(hosts.map((host) => host.powerCut()))
    await router.assign({ one: NEW, ...swapped })
    await Promise.all(
      hosts.map((host) => host.boot().then(() => waitForLease(host, swapped[host.name] ?? ''))),
    )
    const command = `drover up ${NEW} 10.0.0.12 10.0.0.13`
    await expect.poll(status, POLL).toContain(command)
    process.stdout.write(await tour.type(`${command} --yes 2>&1`))
    await expect.poll(status, POLL).toContain('home is healthy')
    expect(await tour.type('kubectl get namespace before-swap -o name')).toContain('namespace/before-swap')
  })
})
