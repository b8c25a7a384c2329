import { installUpstreamK3s } from './upstream-install.ts'
import type { Site } from './site.ts'

/** The hosts of a cluster that was installed without Drover, for adoption tests. */
export const UNMANAGED_SERVERS = ['one', 'two', 'three'] as const
export const UNMANAGED_AGENTS = ['four', 'five'] as const

/** Returns the name of the k3s unit on one of the unmanaged cluster's hosts. */
export const k3sUnitOf = (name: string): string =>
  UNMANAGED_SERVERS.some((server) => server === name) ? 'k3s' : 'k3s-agent'

const DISABLED_COMPONENTS = ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik']
const FLAGS = DISABLED_COMPONENTS.flatMap((name) => ['--disable', name])

/**
 * Installs three servers and two agents, set up as the upstream installer, k3sup and k3s-ansible would leave
 * them.
 */
export const installUnmanagedCluster = async ({ lab, k3s }: Site): Promise<void> => {
  const [first, second, third] = UNMANAGED_SERVERS.map((name) => lab.host(name))
  if (first === undefined || second === undefined || third === undefined) return
  await installUpstreamK3s(first, k3s, { role: 'server', flags: ['--cluster-init', ...FLAGS] })
  const token = (await first.readFile('/var/lib/rancher/k3s/server/token')).trim()
  const url = `https://${first.address}:6443`
  const env = { K3S_URL: url, K3S_TOKEN: token }
  await installUpstreamK3s(second, k3s, { role: 'server', flags: ['--server', url, ...FLAGS], env })
  await installUpstreamK3s(third, k3s, {
    role: 'server',
    config: `token: "${token}"\nserver: ${url}\ndisable: [${DISABLED_COMPONENTS.join(', ')}]\n`,
  })
  await installUpstreamK3s(lab.host(UNMANAGED_AGENTS[0]), k3s, { role: 'agent', env })
  await installUpstreamK3s(lab.host(UNMANAGED_AGENTS[1]), k3s, {
    role: 'agent',
    flags: ['--server', url],
    env: { K3S_TOKEN: token },
  })
}
