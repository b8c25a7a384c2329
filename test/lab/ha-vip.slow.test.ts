import { K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { applySpec, canRunAddon, loadExampleSpec } from './drover/example-specs.ts'
import { udpSourcesReaching, reachablePortsFrom, httpStatusAt } from './drover/port-probes.ts'
import { waitForVipHolder, vipHoldersOf, vipPackagesFor, VIP_PROVIDER } from './drover/vip.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const ADDRESS = '10.0.0.225'
const PORTS = [22, 80, 443, 2112, 2379, 2380, 2381, 6443, 10_250]

describe.skipIf(skipOrFail())(`three servers behind a virtual IP (${VIP_PROVIDER}), with two agents`, () => {
  let site: Site
  const host = (name: string): Host => site.lab.host(name)
  const waitForStatus = (url: string, status: number): Promise<true> =>
    until(`an answer at ${url}`, async () => (await httpStatusAt(site.lab.admin, url)) === status || null)

  beforeAll(async () => {
    const hosts = {
      'polynode-1': 'server',
      'polynode-2': 'server',
      'polynode-3': 'server',
      rtx: 'worker',
      pi: 'worker',
    }
    site = await openSite({ name: 'ha-vip', hosts, installed: vipPackagesFor(VIP_PROVIDER) })
    const spec = await loadExampleSpec(site, 'ha-vip', ['metallb', 'traefik'])
    await applySpec(site, { ...spec, vip: { address: ADDRESS, by: VIP_PROVIDER } })
  }, 1_200_000)
  afterAll(() => site.close())

  test('agents join through the virtual IP and get their labels, while servers join directly', async () => {
    const joins = await Promise.all(
      site.lab.hosts().map((one) => one.must(`grep ^server: ${K3S_LAYOUT.dropIn}`)),
    )
    expect(joins.map((line) => line.includes(ADDRESS))).toEqual([false, false, false, true, true])
    expect(await host('polynode-1').must('k3s kubectl get nodes -l edge=true -o name')).toMatch(
      /^nodes?\/pi\s*$/,
    )
  })

  test('servers, agents, admins and outsiders each reach only the ports that the firewall allows them', async () => {
    const { admin, stranger } = site.lab
    const server = await waitForVipHolder(site, ADDRESS)
    const [peer, agent] = [host(server.name === 'polynode-1' ? 'polynode-2' : 'polynode-1'), host('rtx')]
    const at = (address: string): Promise<unknown> =>
      Promise.all([peer, agent, admin, stranger].map((from) => reachablePortsFrom(from, address, PORTS)))
    const ofServer = [
      [80, 443, 2379, 2380, 6443, 10_250],
      [80, 443, 6443, 10_250],
      [22, 80, 443, 6443],
      [80, 443],
    ]
    expect(await at(server.address)).toEqual(ofServer)
    expect(await at(ADDRESS)).toEqual(ofServer)
    expect(await at(host('pi').address)).toEqual([
      [80, 443, 10_250],
      [80, 443, 10_250],
      [22, 80, 443],
      [80, 443],
    ])
    const sources = await udpSourcesReaching(server, 8472, [stranger, admin, agent])
    expect([stranger, admin, agent].map(({ address }) => sources.includes(address))).toEqual([
      false,
      false,
      true,
    ])
  })

  test.runIf(canRunAddon('metallb') && canRunAddon('traefik'))(
    'Traefik is publicly reachable at the first address of the load balancer pool',
    async () => {
      await waitForStatus('http://10.0.0.230/', 404)
      expect(await httpStatusAt(site.lab.stranger, 'https://10.0.0.230/')).toBe(404)
    },
  )

  test('the virtual IP is restored after it is removed from its interface', async () => {
    await (await waitForVipHolder(site, ADDRESS)).must(`ip address flush to ${ADDRESS}/32`)
    expect(await waitForStatus(`https://${ADDRESS}:6443/ping`, 200)).toBe(true)
  })

  test('the virtual IP moves to exactly one other server when k3s is killed on its holder', async () => {
    const killed = await waitForVipHolder(site, ADDRESS)
    await killed.must(K3S_LAYOUT.killall, { timeoutMs: 180_000 })
    await waitForVipHolder(site, ADDRESS, killed.name)
    expect(await waitForStatus(`https://${ADDRESS}:6443/ping`, 200)).toBe(true)
  })

  test('deleting the cluster removes the virtual IP', async () => {
    await site.must(['delete', 'cluster', 'homelab', '--confirm', 'homelab', '--wait'], {
      timeoutMs: 600_000,
    })
    expect((await vipHoldersOf(site, ADDRESS)).map(({ name }) => name)).toEqual([])
  })
})
