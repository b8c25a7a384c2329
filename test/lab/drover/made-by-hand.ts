import { installAsUpstream } from './installers-k3s.ts'
import type { Site } from './site.ts'

/** The hosts of a cluster that was installed without Drover, for adoption tests. */
export const SERVERS = ['one', 'two', 'three'] as const
export const AGENTS = ['four', 'five'] as const

/** Returns the name of the k3s unit on one of the unmanaged cluster's hosts. */
export const unitOn = (name: string): string =>
  SERVERS.some((server) => server === name) ? 'k3s' : 'k3s-agent'

const OFF = ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik']
const FLAGS = OFF.flatMap((name) => ['--disable', name])

/**
 * Installs three servers and two agents, set up as the upstream installer, k3sup and k3s-ansible would leave
 * them.
 */
export const madeByHand = async ({ lab, k3s }: Site): Promise<void> => {
  const [first, second, third] = SERVERS.map((name) => lab.host(name))
  if (first === undefined || second === undefined || third === undefined) return
  await installAsUpstream(first, k3s, { role: 'server', flags: ['--cluster-init', ...FLAGS] })
  const token = (await first.readFile('/var/lib/rancher/k3s/server/token')).trim()
  const url = `https://${first.address}:6443`
  const env = { K3S_URL: url, K3S_TOKEN: token }
  await installAsUpstream(second, k3s, { role: 'server', flags: ['--server', url, ...FLAGS], env })
  await installAsUpstream(third, k3s, {
    role: 'server',
    config: `token: "${token}"\nserver: ${url}\ndisable: [${OFF.join(', ')}]\n`,
  })
  await installAsUpstream(lab.host(AGENTS[0]), k3s, { role: 'agent', env })
  await installAsUpstream(lab.host(AGENTS[1]), k3s, {
    role: 'agent',
    flags: ['--server', url],
    env: { K3S_TOKEN: token },
  })
}
