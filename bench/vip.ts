import { applySpec } from '../test/lab/drover/example-specs.ts'
import { waitForVipHolder, vipPackagesFor, VIP_PROVIDER } from '../test/lab/drover/vip.ts'
import type { Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'
import { until } from '../test/lab/until.ts'
import { measurePowerCutOutage, isEtcdLeader } from './ha/leader-failover.ts'
import { fetchAdminKubeconfig, startApiProbe } from './ha/start-probe.ts'
import { measureOnLabHosts } from './on-site.ts'
import type { BenchRow } from './row.ts'

const ADDRESS = '10.0.0.50'
const SERVERS = ['one', 'two', 'three']
const CUTS = 5

/** Creates the cluster and returns the seconds from applying the spec to the end of its run. */
const createCluster = async (site: Site, overrides: object): Promise<number> => {
  await Promise.all(SERVERS.map((name) => site.join(site.lab.host(name))))
  await Promise.all(SERVERS.map((name) => site.inventory(name)))
  const startedAt = performance.now()
  await applySpec(site, {
    cluster: 'vip',
    k3s: { version: site.k3s.version, origin: 'cache' },
    servers: { names: SERVERS },
    options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
    ...overrides,
  })
  return (performance.now() - startedAt) / 1000
}

/**
 * Cuts a server's power and returns the seconds without a successful write through the virtual IP. Resolves
 * once the server has rejoined.
 */
const measureFailover = async (site: Site, server: Host, provider: string): Promise<string> => {
  const kubeconfig = await fetchAdminKubeconfig(site, server)
  const gap = await measurePowerCutOutage(
    server,
    startApiProbe(site, { address: ADDRESS }, { kubeconfig, mode: 'write' }),
  )
  await server.boot()
  const takesPart = `systemctl -q is-active k3s && pgrep -x ${provider} && k3s kubectl get --raw /readyz`
  for (const host of site.lab.hosts())
    await until(
      `${host.name} to take part again`,
      async () => (await host.sh(takesPart)).code === 0 || null,
      { limitMs: 300_000, everyMs: 3_000 },
    )
  return gap.toFixed(1)
}

/**
 * Repeatedly cuts the power of the virtual IP's holder. Also cuts the etcd leader once, the first time that
 * it is a different server.
 */
const loseServers = async (site: Site, provider: string): Promise<{ holder: string[]; leader: string[] }> => {
  const gaps = { holder: [] as string[], leader: [] as string[] }
  while (gaps.holder.length < CUTS) {
    const holder = await waitForVipHolder(site, ADDRESS)
    const leading = await Promise.all(site.lab.hosts().map(isEtcdLeader))
    const leader = site.lab.hosts()[leading.indexOf(true)] ?? holder
    const isBoth = leader.name === holder.name
    if (!isBoth && gaps.leader.length === 0) gaps.leader.push(await measureFailover(site, leader, provider))
    else gaps.holder.push(`${await measureFailover(site, holder, provider)}${isBoth ? '*' : ''}`)
  }
  return gaps
}

const k3sOf = ({ k3s }: Site): string => `${k3s.isReal ? 'real' : 'stand-in'} ${k3s.version}`

const measureProvider = (provider: string, without: number): Promise<readonly BenchRow[]> =>
  measureOnLabHosts(
    provider,
    { name: 'bench-vip', hosts: SERVERS, installed: vipPackagesFor(provider) },
    async (site) => {
      const seconds = await createCluster(site, { vip: { address: ADDRESS, by: provider } })
      const { holder, leader } = await loseServers(site, provider)
      const k3s = k3sOf(site)
      const ratio = (seconds / without).toFixed(2)
      return [
        { name: `3 servers with ${provider}`, value: `${seconds.toFixed(1)} s`, limit: '1.1', ratio, k3s },
        {
          name: 'no writes when its holder dies (* led etcd)',
          value: `${holder.join(', ')} s`,
          limit: '5 s',
          k3s,
        },
        ...leader.map((gap) => ({
          name: 'when another server dies that leads etcd',
          value: `${gap} s`,
          k3s,
        })),
      ]
    },
  )

/**
 * Measures creating three servers with and without a virtual IP, and the write outage when the holder of the
 * IP dies.
 */
export const measureVipFailover = async (): Promise<readonly BenchRow[]> => {
  const name = '3 servers without a virtual IP'
  let without = 0
  const rows = [
    ...(await measureOnLabHosts(name, { name: 'bench-vip', hosts: SERVERS }, async (site) => {
      without = await createCluster(site, {})
      return [{ name, value: `${without.toFixed(1)} s`, ratio: '1', k3s: k3sOf(site) }]
    })),
  ]
  for (const provider of new Set([VIP_PROVIDER, 'keepalived']))
    rows.push(...(await measureProvider(provider, without)))
  return rows
}
