import { NetworkCheckSchema } from '@drover/protocol'
import { describe, expect, onTestFinished, test } from 'vitest'
import { applySpec } from './drover/example-specs.ts'
import { startTestPod, POD_PORT } from './drover/pods.ts'
import { dialTcp, udpSourcesReaching } from './drover/port-probes.ts'
import { openSite } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const HAS_WIREGUARD = 'ip link add trial type wireguard && ip link del trial'

describe.skipIf(skipOrFail() || process.env['K3S_BIN'] === undefined)(
  'network.flannel: wireguard-native',
  () => {
    test("flannel's wireguard-native backend carries pod traffic through the firewall with the right MTU", async ({
      skip,
    }) => {
      const site = await openSite({ name: 'native', hosts: { server: 'server', worker: 'worker' } })
      onTestFinished(async () => {
        await site.close()
      })
      const server = site.lab.host('server')
      const worker = site.lab.host('worker')
      skip((await server.sh(HAS_WIREGUARD)).code !== 0, 'this kernel has no WireGuard')
      await applySpec(site, {
        cluster: 'native',
        k3s: { version: site.k3s.version, origin: 'cache' },
        servers: { names: ['server'] },
        agents: { names: ['worker'] },
        network: { flannel: 'wireguard-native' },
        firewall: { admins: [`${site.lab.admin.address}/32`] },
        options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
      })
      const pod = await startTestPod({ on: worker, server, isReal: true, index: 1, hostPorts: [] })
      await until(
        'the pod to answer',
        async () => (await dialTcp(server, pod.ip, POD_PORT)) === 'open' || null,
      )
      const { paths, findings } = NetworkCheckSchema.parse(
        JSON.parse(await site.must(['check', 'network', 'native', '-o', 'json'])),
      )
      expect([findings, paths.map(({ overlay }) => overlay?.pathMtu)]).toEqual([[], [1_420, 1_420]])
      expect(await udpSourcesReaching(server, 51_820, [worker, site.lab.stranger])).toEqual([worker.address])
      expect(await udpSourcesReaching(server, 8_472, [worker])).toEqual([])
    })
  },
)
