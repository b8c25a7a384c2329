import { expect } from 'vitest'
import { writeK3sConfigFile } from '../install.ts'
import type { K3sCheckGroup, K3sTestHosts } from '../site.ts'
import { resetK3sHost, runK3sOnce } from '../run-k3s-once.ts'

/** Removes the spare host's default route, calls `run`, and restores the route. */
const withoutDefaultRoute = async ({ spare }: K3sTestHosts, run: () => Promise<void>): Promise<void> => {
  await resetK3sHost(spare)
  const [original = ''] = (await spare.must('ip -4 route show default')).split('\n')
  await spare.must('ip -4 route flush exact default')
  try {
    await run()
  } finally {
    await spare.must(`ip -4 route replace ${original.trim()}`)
  }
}

const explicit = (ip: string): string =>
  `token: x\nnode-ip: ${ip}\nadvertise-address: ${ip}\nflannel-iface: eth0\ndisable: [traefik, servicelb, metrics-server, local-storage, coredns]\ndisable-helm-controller: true\n`

/**
 * Checks k3s on a host without a default route. This is why Drover configures every address explicitly and
 * still adds a route.
 */
export const noDefaultRouteChecks: K3sCheckGroup = {
  title: 'no default route',
  facts: [
    {
      name: 'a server without configured addresses exits with code 1',
      check: (site) =>
        withoutDefaultRoute(site, async () => {
          await writeK3sConfigFile(site.spare, 'config.yaml', 'token: x\n')
          const trial = await runK3sOnce(site.spare, { args: 'server', until: 'its end' })
          expect(trial.text).toContain(
            'no default routes found in \\"/proc/net/route\\" or \\"/proc/net/ipv6_route\\"',
          )
          expect(trial.code).toBe(1)
        }),
    },
    {
      name: 'a server with all addresses configured starts, but the host still has no route to Service addresses',
      check: (site) =>
        withoutDefaultRoute(site, async () => {
          await writeK3sConfigFile(site.spare, 'config.yaml', explicit(site.spare.address))
          const trial = await runK3sOnce(site.spare, { args: 'server', until: /k3s is up and running/ })
          expect(trial.running).toBe(true)
          expect((await site.spare.exec(['ip', '-4', 'route', 'get', '10.43.0.1'])).stderr).toContain(
            'Network is unreachable',
          )
        }),
    },
  ],
}
