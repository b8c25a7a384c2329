import { join } from 'node:path'
import { k3sUnitOf } from '@drover/protocol'
import { nextK3sBinary } from '../test/lab/drover/k3s-binary.ts'
import { startTestPod } from '../test/lab/drover/pods.ts'
import { openSite, type Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'
import { longestGaps } from './ha/gaps.ts'
import { fetchAdminKubeconfig, startApiProbe, startWebProbe } from './ha/start-probe.ts'
import { prepareManualInstall, upgradeClusterManually } from './manual-install.ts'
import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import type { BenchOptions, BenchRow } from './row.ts'
import { timeWithTimeline } from './timeline.ts'

const SERVERS = ['server-1', 'server-2', 'server-3'] as const
const AGENTS = ['agent-1', 'agent-2'] as const
const WEB_PORT = 8088
/** The time for which Drover watches a restarted kubelet, so that it can still roll back. */
const KUBELET_WATCH_SECONDS = 3

/** Drover's time is compared with that of the script: at a typical Internet speed, and with local downloads. */
export const COMPARISONS = {
  internet: { link: '100 Mbit/s', mbit: 100, script: 'plain script', limit: '0.95' },
  local: { link: 'local', mbit: null, script: 'script with equal checks', limit: '1.1' },
} as const

type Comparison = (typeof COMPARISONS)[keyof typeof COMPARISONS]
type Side = 'Drover' | Comparison['script']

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
 * Measures upgrading three servers and two agents with Drover and with a script, each on a new cluster.
 * Meanwhile, probes query a two-replica workload and write to the API.
 */
export const measureUpgrade = async (
  comparison: Comparison,
  { scriptFirst }: BenchOptions,
): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab('five nodes to a later k3s')
  if (skipped !== null) return skipped
  const first = scriptFirst ? await measureSide(comparison.script, comparison) : null
  const drover = await measureSide('Drover', comparison)
  return rowsOf(comparison, drover, first ?? (await measureSide(comparison.script, comparison)))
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

const NODES = [
  ...SERVERS.map((name) => ({ name, role: 'server' as const })),
  ...AGENTS.map((name) => ({ name, role: 'agent' as const })),
]

/** Returns the seconds from each host's k3s being up until the next one's is stopped. The hosts share a clock. */
const readHandOvers = async ({ lab }: Site): Promise<readonly number[]> => {
  const restarts = await Promise.all(
    NODES.map(async ({ name, role }) => {
      const timeOf = async (event: string): Promise<number> =>
        Number(
          await lab
            .host(name)
            .must(`systemctl show --value -p ${event}TimestampMonotonic ${k3sUnitOf(role)}`),
        ) / 1e6
      return { down: await timeOf('ActiveExit'), up: await timeOf('ActiveEnter') }
    }),
  )
  const inOrder = restarts.toSorted((a, b) => a.down - b.down)
  return inOrder.slice(1).map(({ down }, at) => down - (inOrder[at]?.up ?? 0))
}

type Result = Measurement & { readonly handOvers: readonly number[]; readonly k3s: string }

const upgradeOn = async (site: Site, side: Side, mbit: number | null): Promise<Measurement> => {
  const next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
  await site.must(['artifacts', 'import', next.path, '--version', next.version])
  await Promise.all(NODES.map(({ name }) => site.join(site.lab.host(name)).then(() => site.inventory(name))))
  await apply(site, site.k3s.version)
  const addresses = await startWebReplicas(site, site.lab.host(SERVERS[0]))
  // A new k3s agent's unit may take five minutes to become active, and has no time of its stop until then.
  for (const name of AGENTS)
    await site.lab.host(name).must('systemctl start k3s-agent', { timeoutMs: 600_000 })
  if (mbit !== null) await limitDownloads(site, mbit)
  if (side === 'Drover') return measureDuring(site, addresses, () => apply(site, next.version))
  const nodes = NODES.map(({ name, role }) => ({ host: site.lab.host(name), role }))
  await Promise.all(nodes.map(({ host }) => host.must('systemctl stop drover-agent')))
  const target = { version: next.version, isChecked: side !== 'plain script' }
  const prepared = prepareManualInstall({ k3s: next, url: site.url })
  return measureDuring(site, addresses, () => upgradeClusterManually(nodes, prepared, target))
}

const measureSide = async (side: Side, { mbit }: Comparison): Promise<Result> => {
  const site = await openSite({
    name: 'bench-upgraded',
    hosts: Object.fromEntries(NODES.map(({ name }) => [name, null])),
  })
  try {
    return {
      ...(await upgradeOn(site, side, mbit)),
      handOvers: await readHandOvers(site),
      k3s: k3sLabelOf(site),
    }
  } finally {
    await site.close()
  }
}

const listSeconds = (all: readonly number[]): string =>
  all.map((seconds) => `${seconds.toFixed(1)} s`).join(', ')

const rowsOf = ({ link, script, limit }: Comparison, drover: Result, hand: Result): readonly BenchRow[] =>
  [
    {
      name: 'upgrade of five hosts, Drover',
      value: listSeconds([drover.seconds]),
      ratio: (drover.seconds / hand.seconds).toFixed(2),
      limit,
    },
    { name: `upgrade of five hosts, ${script}`, value: listSeconds([hand.seconds]), ratio: '1' },
    {
      name: "Drover's hand-overs, beyond the kubelet's watch",
      value: listSeconds(drover.handOvers.map((seconds) => seconds - KUBELET_WATCH_SECONDS)),
      limit: '3 s',
    },
    ...(
      [
        ['Drover', drover],
        [script, hand],
      ] as const
    ).flatMap(([side, { writes, web }]) => [
      { name: `longest gaps in writes, ${side}`, value: listSeconds(writes.map((ms) => ms / 1000)) },
      { name: `longest gap of two replicas, ${side}`, value: listSeconds(web.map((ms) => ms / 1000)) },
    ]),
  ].map((row) => ({ ...row, name: `${link}: ${row.name}`, k3s: drover.k3s }))
