import { openSite, type Site } from '../drover/site.ts'
import { CLUSTER, waitUntilHealthy } from '../drover/health.ts'
import type { FaultSiteName } from './fault.ts'

const MEMBERS = {
  pair: { servers: ['node-1'], agents: ['node-2'] },
  ha: { servers: ['node-1', 'node-2', 'node-3'], agents: [] },
} as const satisfies Record<FaultSiteName, unknown>

const WITHOUT_IMAGES = ['local-storage', 'metrics-server', 'servicelb', 'traefik']

/**
 * Applies a cluster of the given shape and waits for the run. A real k3s runs CoreDNS, so its image must be
 * in `K3S_IMAGES`.
 */
export const applyFaultCluster = (
  site: Site,
  name: FaultSiteName,
  version = site.k3s.version,
): Promise<string> => {
  const { servers, agents } = MEMBERS[name]
  const spec = {
    cluster: CLUSTER,
    k3s: { version, origin: 'cache' },
    servers: { names: servers },
    ...(agents.length === 0 ? {} : { agents: { names: agents } }),
    applicationHealth: site.k3s.isReal,
    options: { disable: site.k3s.isReal ? WITHOUT_IMAGES : ['coredns', ...WITHOUT_IMAGES] },
  }
  return site.must(['apply', '-f', site.spec(name, JSON.stringify(spec)), '--yes', '--wait'], {
    timeoutMs: 900_000,
  })
}

/** Boots hosts and creates a healthy cluster on them, with a snapshot for the faults that need a restore. */
export const openFaultSite = async (name: FaultSiteName): Promise<Site> => {
  const { servers, agents } = MEMBERS[name]
  const hosts = Object.fromEntries([...servers, ...agents].map((host) => [host, 'node']))
  const site = await openSite({ name: `faults-${name}`, hosts })
  try {
    // CoreDNS forwards to the host's name server. The router refuses at once, where any other would time out.
    for (const host of site.lab.hosts())
      await host.writeFile('/etc/resolv.conf', `nameserver ${site.lab.gateway}\n`)
    await applyFaultCluster(site, name)
    await site.must(['snapshot', 'create', CLUSTER, '--wait'], { timeoutMs: 300_000 })
    await waitUntilHealthy(site)
    return site
  } catch (error) {
    await site.close()
    throw error
  }
}
