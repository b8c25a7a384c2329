import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { reachablePortsFrom, udpSourcesReaching } from './drover/port-probes.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { GUEST_TIMEOUT_MS, testWorkingCluster, typeUp } from './guest/quick-start-tests.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

/** Ports that nothing may listen on yet: a NodePort, and the ingress's. */
const OTHER_PORTS = [80, 443, 2379, 2380, 30_080]

const listeningPorts = async (host: Host): Promise<number[]> =>
  [...(await host.must('ss -tlnH')).matchAll(/:(\d+)\s/g)].map(([, port]) => Number(port))

describe.skipIf(skipOrFail())(
  'the quick start on two guests that have only public addresses',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let tour: QuickStart

    beforeAll(async () => {
      tour = await openQuickStart({
        name: 'guest-public',
        bridges: [{ name: 'br0', address: '203.0.113.1/25' }],
        hosts: ['one', 'two'].map((name) => ({ name, guest: {} })),
      })
      await tour.type(tour.blocks.install)
    }, GUEST_TIMEOUT_MS)
    afterAll(() => tour.close())

    test('`drover up` announces the firewall and the encryption before it asks', async () => {
      const overview = await typeUp(tour)
      expect(overview).toMatch(/firewall/i)
      expect(overview).toMatch(/WireGuard/i)
    })

    testWorkingCluster(() => tour)

    test('pod traffic between the hosts goes through WireGuard', async (context) => {
      context.skip(!tour.k3s.isReal, 'the stand-in has no pod network')
      const one = tour.lab.host('one')
      expect(await one.must('ip route get 10.42.1.2')).toContain('flannel-wg')
      expect(Number(await one.must('cat /sys/class/net/flannel-wg/statistics/rx_packets'))).toBeGreaterThan(0)
    })

    test('an outside machine reaches only SSH, the API and the coordinator', async () => {
      const reachable = async (host: Host): Promise<readonly number[]> => {
        const ports = new Set([...(await listeningPorts(host)), ...OTHER_PORTS])
        return (await reachablePortsFrom(tour.lab.stranger, host.address, [...ports])).toSorted(
          (a, b) => a - b,
        )
      }
      expect(await Promise.all(tour.lab.hosts().map(reachable))).toEqual([[22, 6443, 8443], [22]])
      for (const port of [8472, 51_820])
        expect(await udpSourcesReaching(tour.lab.host('one'), port, [tour.lab.stranger])).not.toContain(
          tour.lab.stranger.address,
        )
    })
  },
)
