import { join } from 'node:path'
import { nextK3sBinary, type K3sBinary } from '../test/lab/drover/k3s-binary.ts'
import { startTestPod } from '../test/lab/drover/pods.ts'
import type { Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'
import { longestGaps } from './ha/gaps.ts'
import { fetchAdminKubeconfig, startApiProbe, startWebProbe } from './ha/start-probe.ts'
import { type ManualNode, prepareManualInstall, upgradeClusterManually } from './manual-install.ts'
import { measureOnLabHosts } from './on-site.ts'
import type { BenchRow } from './row.ts'
import { timeWithTimeline } from './timeline.ts'

const SERVERS = ['server-1', 'server-2', 'server-3'] as const
const AGENTS = ['agent-1', 'agent-2'] as const
const WEB_PORT = 8088
/** Download speeds in Mbit/s: a typical Internet link, and unlimited (null). */
const LINK_SPEEDS_MBIT = [100, null] as const
/**
 * Stops the Drover agent and moves the previous k3s version's unpacked files away. The manual downgrade must
 * then unpack k3s, as Drover's upgrade did, so their times are comparable.
 */
const RESET_SCRIPT = `systemctl stop drover-agent
cd /var/lib/rancher/k3s/data
if [ -L previous ]; then mv "$(readlink previous)" aside; fi`

const specOf = (version: string): string => `
cluster: upgraded
k3s: { version: ${version}, origin: cache }
servers: { names: [${SERVERS.join(', ')}] }
agents: { names: [${AGENTS.join(', ')}] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

/**
 * The measurements from one rollout across all hosts. Gaps are in ms, longest first, with one write gap per
 * server.
 */
type Measurement = {
  readonly seconds: number
  readonly writes: readonly number[]
  readonly web: readonly number[]
}

/**
 * Measures upgrading three servers and two agents with Drover, then downgrading them with manual commands.
 * Meanwhile, probes query a two-replica workload and write to the API.
 */
export const measureUpgrade = async (): Promise<readonly BenchRow[]> => {
  const rows: BenchRow[] = []
  for (const mbit of LINK_SPEEDS_MBIT) {
    const spec = { name: 'bench-upgraded', hosts: [...SERVERS, ...AGENTS] }
    rows.push(...(await measureOnLabHosts('five nodes to a later k3s', spec, (site) => measure(site, mbit))))
  }
  return rows
}

/** Limits traffic from the coordinator to each host, and so each k3s download, to this rate. */
const limitDownloads = async ({ lab, url }: Site, mbit: number): Promise<void> => {
  const classes = lab
    .hosts()
    .flatMap(({ address }, at) => [
      `class add dev eth0 parent 1: classid 1:${String(at + 1)} htb rate ${String(mbit)}mbit quantum 60000`,
      `filter add dev eth0 parent 1: protocol ip u32 match ip dst ${address} match ip sport ${new URL(url).port} 0xffff flowid 1:${String(at + 1)}`,
    ])
  const stdin = `${['qdisc add dev eth0 root handle 1: htb', ...classes].join('\n')}\n`
  const { code, stderr } = await lab.admin.exec(['tc', '-batch', '-'], { stdin })
  if (code !== 0) throw new Error(`tc: ${stderr}`)
}

const apply = (site: Site, version: string): Promise<string> =>
  site.must(['apply', '-f', site.spec(`to-${version}`, specOf(version)), '--yes', '--wait'], {
    timeoutMs: 1_200_000,
  })

/** Starts one web replica on each agent, on a host port, and returns their addresses. */
const startWebReplicas = async (site: Site, server: Host): Promise<readonly string[]> => {
  const agents = AGENTS.map((name) => site.lab.host(name))
  for (const [index, on] of agents.entries())
    await startTestPod({ on, server, isReal: site.k3s.isReal, index: 10 + index, hostPorts: [WEB_PORT] })
  return agents.map(({ address }) => `${address}:${String(WEB_PORT)}`)
}

/**
 * Runs `work` while probing the API and the workload. Writes go through every server, because a restarting
 * server refuses them and real clients fail over to another.
 */
const measureDuring = async (
  site: Site,
  addresses: readonly string[],
  work: () => Promise<unknown>,
): Promise<Measurement> => {
  const servers = SERVERS.map((name) => site.lab.host(name))
  const writing = await Promise.all(
    servers.map(async (server) =>
      startApiProbe(site, server, {
        kubeconfig: await fetchAdminKubeconfig(site, server),
        mode: 'write',
        keeps: true,
      }),
    ),
  )
  const web = startWebProbe(site, addresses)
  try {
    return {
      seconds: await timeWithTimeline(site, work),
      writes: longestGaps(
        writing.flatMap(({ times }) => times),
        Date.now(),
        SERVERS.length,
      ),
      web: longestGaps(web.times, Date.now(), 1),
    }
  } finally {
    for (const probe of [...writing, web]) probe.stop()
  }
}

const downgradeManually = (site: Site): Promise<number> => {
  const part = (role: ManualNode['role']) => (name: string) => ({ host: site.lab.host(name), role })
  const [first, ...others] = SERVERS.map(part('server'))
  if (first === undefined) throw new Error('there are no servers')
  return upgradeClusterManually(
    [first, ...others, ...AGENTS.map(part('agent'))],
    prepareManualInstall(site),
    site.k3s.version,
  )
}

const measure = async (site: Site, mbit: number | null): Promise<readonly BenchRow[]> => {
  const next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
  await site.must(['artifacts', 'import', next.path, '--version', next.version])
  const all = [...SERVERS, ...AGENTS]
  await Promise.all(all.map((name) => site.join(site.lab.host(name))))
  await Promise.all(all.map((name) => site.inventory(name)))
  await apply(site, site.k3s.version)
  const addresses = await startWebReplicas(site, site.lab.host(SERVERS[0]))
  if (mbit !== null) await limitDownloads(site, mbit)
  const drover = await measureDuring(site, addresses, () => apply(site, next.version))
  await site.must(['release', 'cluster', 'upgraded', '--yes', '--wait'], { timeoutMs: 600_000 })
  await Promise.all(site.lab.hosts().map((host) => host.must(RESET_SCRIPT)))
  let restarts = 0
  const hand = await measureDuring(
    site,
    addresses,
    async () => void (restarts = (await downgradeManually(site)) / 1000),
  )
  const link = mbit === null ? 'local' : `${String(mbit)} Mbit/s`
  return rowsOf(next, drover, { ...hand, restarts }).map((row) => ({ ...row, name: `${link}: ${row.name}` }))
}

const gaps = (all: readonly number[]): string => all.map((ms) => `${(ms / 1000).toFixed(1)} s`).join(', ')

const rowsOf = (
  { isReal, version }: K3sBinary,
  drover: Measurement,
  hand: Measurement & { readonly restarts: number },
): readonly BenchRow[] => {
  const k3s = `${isReal ? 'real' : 'stand-in'} ${version}`
  return [
    {
      name: '3 servers and 2 agents to a later k3s, Drover',
      value: `${drover.seconds.toFixed(1)} s`,
      limit: '0.9; local: 1',
      ratio: (drover.seconds / hand.seconds).toFixed(2),
      k3s,
    },
    { name: 'the same by hand, back', value: `${hand.seconds.toFixed(1)} s`, ratio: '1', k3s },
    {
      name: "of that, the five restarts of k3s alone, and Drover's time against them",
      value: `${hand.restarts.toFixed(1)} s`,
      limit: '1.25',
      ratio: (drover.seconds / hand.restarts).toFixed(2),
      k3s,
    },
    {
      name: 'longest gaps of writes meanwhile, Drover',
      value: gaps(drover.writes),
      limit: 'one election a server',
      k3s,
    },
    { name: 'longest gaps of writes meanwhile, by hand', value: gaps(hand.writes), k3s },
    { name: 'longest gap of a workload of two replicas, Drover', value: gaps(drover.web), k3s },
    { name: 'longest gap of a workload of two replicas, by hand', value: gaps(hand.web), k3s },
  ]
}
