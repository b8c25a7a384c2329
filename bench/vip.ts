import { applySpec } from '../test/lab/drover/example.ts'
import { holderOf, installedFor, KEEPER } from '../test/lab/drover/shared-address.ts'
import type { Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'
import { until } from '../test/lab/until.ts'
import { gapOfPowerCut, leads } from './ha/lose-leader.ts'
import { adminOf, startProbe } from './ha/start-probe.ts'
import { onSite } from './on-site.ts'
import type { Row } from './row.ts'

const ADDRESS = '10.0.0.50'
const SERVERS = ['one', 'two', 'three']
const CUTS = 5

/** Creates the cluster and returns the seconds from applying the spec to the end of its run. */
const bringUp = async (site: Site, more: object): Promise<number> => {
  await Promise.all(SERVERS.map((name) => site.join(site.lab.host(name))))
  await Promise.all(SERVERS.map((name) => site.inventory(name)))
  const began = performance.now()
  await applySpec(site, {
    cluster: 'vip',
    k3s: { version: site.k3s.version, origin: 'cache' },
    servers: { names: SERVERS },
    options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
    ...more,
  })
  return (performance.now() - began) / 1000
}

/**
 * Cuts a server's power and returns the seconds without a successful write through the virtual IP. Resolves
 * once the server has rejoined.
 */
const lose = async (site: Site, server: Host, by: string): Promise<string> => {
  const kubeconfig = await adminOf(site, server)
  const gap = await gapOfPowerCut(
    server,
    startProbe(site, { address: ADDRESS }, { kubeconfig, mode: 'write' }),
  )
  await server.boot()
  const takesPart = `systemctl -q is-active k3s && pgrep -x ${by} && k3s kubectl get --raw /readyz`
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
const loseServers = async (site: Site, by: string): Promise<{ holder: string[]; leader: string[] }> => {
  const gaps = { holder: [] as string[], leader: [] as string[] }
  while (gaps.holder.length < CUTS) {
    const holder = await holderOf(site, ADDRESS)
    const leading = await Promise.all(site.lab.hosts().map(leads))
    const leader = site.lab.hosts()[leading.indexOf(true)] ?? holder
    const isBoth = leader.name === holder.name
    if (!isBoth && gaps.leader.length === 0) gaps.leader.push(await lose(site, leader, by))
    else gaps.holder.push(`${await lose(site, holder, by)}${isBoth ? '*' : ''}`)
  }
  return gaps
}

const k3sOf = ({ k3s }: Site): string => `${k3s.isReal ? 'real' : 'stand-in'} ${k3s.version}`

const measureBy = (by: string, without: number): Promise<readonly Row[]> =>
  onSite(by, { name: 'bench-vip', hosts: SERVERS, installed: installedFor(by) }, async (site) => {
    const seconds = await bringUp(site, { vip: { address: ADDRESS, by } })
    const { holder, leader } = await loseServers(site, by)
    const [k3s, ratio] = [k3sOf(site), (seconds / without).toFixed(2)]
    return [
      { name: `3 servers with ${by}`, value: `${seconds.toFixed(1)} s`, limit: '1.1', ratio, k3s },
      {
        name: 'no writes when its holder dies (* led etcd)',
        value: `${holder.join(', ')} s`,
        limit: '5 s',
        k3s,
      },
      ...leader.map((gap) => ({ name: 'when another server dies that leads etcd', value: `${gap} s`, k3s })),
    ]
  })

/**
 * Measures creating three servers with and without a virtual IP, and the write outage when the holder of the
 * IP dies.
 */
export const measureVip = async (): Promise<readonly Row[]> => {
  const name = '3 servers without a shared address'
  let without = 0
  const rows = [
    ...(await onSite(name, { name: 'bench-vip', hosts: SERVERS }, async (site) => {
      without = await bringUp(site, {})
      return [{ name, value: `${without.toFixed(1)} s`, ratio: '1', k3s: k3sOf(site) }]
    })),
  ]
  for (const by of new Set([KEEPER, 'keepalived'])) rows.push(...(await measureBy(by, without)))
  return rows
}
