import { afterAll, describe, expect, test } from 'vitest'
import { applySpec } from './drover/example-specs.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const specOf = ({ k3s }: Site, servers: readonly string[]) => ({
  cluster: 'moving',
  k3s: { version: k3s.version, origin: 'cache' },
  servers: { names: servers },
  agents: { names: ['worker'] },
  firewall: { admins: ['10.0.0.2/32'] },
  options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
})

const LOAD_BALANCER_STATE = '/var/lib/rancher/k3s/agent/etc/k3s-agent-load-balancer.json'

/**
 * Changes a host's IP address, as a new DHCP lease or an admin would. Resolves once `drover status` reports
 * it.
 */
const changeAddress = async (
  site: Site,
  host: Host,
  { to, boots }: { readonly to: string; readonly boots: boolean },
): Promise<void> => {
  await host.must(`sed -i 's|^Address=.*|Address=${to}/24|' /etc/systemd/network/10-eth0.network`)
  if (boots) {
    await host.powerCut()
    await host.boot()
  } else await host.must('networkctl reload')
  const pattern = new RegExp(`${host.name} no longer has .* it has ${to} on eth0`)
  const status = async (): Promise<string> =>
    (await site.drover(['status', 'moving'])).stdout.replaceAll(/\s+/g, ' ')
  await until('the status to name the address', async () => pattern.test(await status()) || null, {
    limitMs: 180_000,
    everyMs: 2_000,
  })
}

const expectHealthy = async (site: Site, server: Host, addresses: readonly string[]): Promise<void> => {
  const path = '{.items[*].status.addresses[?(@.type=="InternalIP")].address}'
  if (site.k3s.isReal)
    await until('the Nodes to have their addresses', async () => {
      const { stdout } = await server.exec([
        '/usr/local/bin/k3s',
        'kubectl',
        'get',
        'nodes',
        '-o',
        `jsonpath=${path}`,
      ])
      return stdout.split(' ').toSorted().join() === addresses.join() || null
    })
  await until(
    'all paths to be fine',
    async () => (await site.drover(['check', 'network', 'moving'])).code === 0 || null,
  )
  expect(await site.must(['status', 'moving'])).not.toContain('no longer has')
}

describe.skipIf(skipOrFail())('hosts whose IP address changes', () => {
  let site: Site
  afterAll(() => site.close())

  test('a cluster recovers when its only server changes IP at boot and its agent changes IP while running', async () => {
    site = await openSite({
      name: 'moved',
      hosts: { one: 'server', two: 'server', three: 'server', worker: 'worker' },
    })
    const one = site.lab.host('one')
    await applySpec(site, specOf(site, ['one']))
    await Promise.all([
      changeAddress(site, one, { to: '10.0.0.51', boots: true }),
      changeAddress(site, site.lab.host('worker'), { to: '10.0.0.54', boots: false }),
    ])
    expect(await applySpec(site, specOf(site, ['one']))).toContain('the API is at 10.0.0.51 from now on')
    await expectHealthy(site, one, ['10.0.0.51', '10.0.0.54'])
  })

  test.each([
    ['one', { to: '10.0.0.61', boots: false }, ['10.0.0.12', '10.0.0.13', '10.0.0.54', '10.0.0.61']],
    ['three', { to: '10.0.0.63', boots: true }, ['10.0.0.12', '10.0.0.54', '10.0.0.61', '10.0.0.63']],
  ])(
    'server "%s" of a three-server cluster leaves and rejoins etcd after its IP changes: %j',
    async (name, how, addresses) => {
      const spec = specOf(site, ['one', 'two', 'three'])
      await applySpec(site, spec)
      // A k3s agent that knows only the old address of its server can't find the others.
      await until('the worker to know three servers', async () => {
        const state = await site.lab.host('worker').readFile(LOAD_BALANCER_STATE)
        return (JSON.parse(state) as { ServerAddresses: string[] }).ServerAddresses.length === 3 || null
      })
      await changeAddress(site, site.lab.host(name), how)
      await applySpec(site, spec)
      expect(await site.must(['get', 'members', 'moving'])).toMatch(/(?:voter[^]*){3}/)
      await expectHealthy(site, site.lab.host('two'), addresses)
    },
  )
})
