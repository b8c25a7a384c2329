import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { runOn } from './dhcp.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import {
  GUEST_TIMEOUT_MS,
  testClusterLasts,
  testWorkingCluster,
  typeUp,
  upLineFor,
  waitUntilHealthy,
} from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const isReal = process.env['K3S_BIN'] !== undefined
const BRIDGES = [
  { name: 'br0', address: '10.0.0.1/24' },
  { name: 'br1', address: '203.0.113.1/24' },
  { name: 'br2', address: '192.0.2.1/25' },
  { name: 'br3', address: '192.0.2.129/25' },
]
/** WireGuard needs guests. The coordinator gets a container, because it would starve k3s on a guest. */
const HOSTS = [
  { name: 'frankfurt', guest: { cpus: isReal ? 2 : 1 }, nics: [{ bridge: 'br1' }] },
  { name: 'helsinki', guest: { cpus: 1 }, nics: [{ bridge: 'br2' }] },
  { name: 'paris', nics: [{ bridge: 'br3', address: '192.0.2.130' }] },
]
const LOGINS = ['root@203.0.113.11', 'root@192.0.2.12']

/** The provider's firewall admits exactly the ports in the README's table, each from where it says. */
const providerFirewall = (): string => {
  const readme = readFileSync(new URL('../../README.md', import.meta.url), 'utf8')
  const rules = [...readme.matchAll(/^\| (TCP|UDP) ([\d, ]+) \| ([^|]+) \|/gm)].map(
    ([, proto = '', ports = '', from = '']) => {
      const sources = [
        ...(from.includes('your machine') ? ['br0'] : []),
        ...(from.includes('hosts') ? ['br1', 'br2', 'br3'] : []),
      ]
      return `iifname { ${sources.join()} } ${proto.toLowerCase()} dport { ${ports} } accept`
    },
  )
  return `table inet provider { chain forward { type filter hook forward priority 0; policy drop
    ct state established,related accept; oifname br0 accept; ${rules.join('; ')}; }; }`
}

describe.skipIf(skipOrFail())(
  'the quick start on rented machines with only public addresses',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let tour: QuickStart

    beforeAll(async () => {
      tour = await openQuickStart({ name: 'rented', bridges: BRIDGES, hosts: HOSTS })
      await runOn(tour.lab.router, `nft '${providerFirewall()}'`)
      await tour.type(tour.blocks.install)
    }, GUEST_TIMEOUT_MS)
    afterAll(() => tour.close())

    test("drover up chooses WireGuard, and needs no port but the README's", async () => {
      expect(await typeUp(tour, `${upLineFor(tour, LOGINS)} --coordinator root@192.0.2.130`)).toContain(
        'encrypt pod traffic with WireGuard',
      )
      await waitUntilHealthy(tour)
    })

    testWorkingCluster(() => ({ ...tour, lab: { ...tour.lab, hosts: () => tour.lab.hosts().slice(0, 2) } }))

    test.runIf(isReal)(
      'a capture between the hosts shows WireGuard, and no text that the pods exchange',
      async () => {
        const tcpdump = tour.lab.router.spawn(['tcpdump', '-lnA', '--immediate-mode', '-i', 'br2'])
        let capture = ''
        for (const stream of [tcpdump.stdout, tcpdump.stderr])
          stream?.on('data', (chunk: Buffer) => (capture += chunk.toString()))
        await until('the capture to start', () => capture.includes('listening on') || null)
        const request = `printf 'GET /from-a-pod HTTP/1.0\\r\\n\\r\\n' | nc -w 20 $(kubectl get pod helsinki -o jsonpath={.status.podIP}) 8080`
        expect(await tour.type(`kubectl exec frankfurt -- sh -c "${request}"`)).toContain('404 Not Found')
        await tour.lab.host('frankfurt').must(`bash -c 'echo from-a-host >/dev/udp/192.0.2.12/51820'`)
        await until('clear text to be visible', () => capture.includes('from-a-host') || null)
        tcpdump.kill()
        expect(capture).toContain('203.0.113.11.51820 > 192.0.2.12.51820')
        expect(capture).not.toMatch(/from-a-pod|404 Not Found/)
      },
    )

    testClusterLasts(() => tour, LOGINS)
  },
)
