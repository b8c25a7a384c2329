import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { K3S_LAYOUT, serverUrlFromConfig } from '@drover/protocol'
import type { Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'
import { sampleVoterCount, secondsWithVoterCount } from './ha/count-voters.ts'
import { longestGap } from './ha/gaps.ts'
import { measureLeaderFailover } from './ha/leader-failover.ts'
import { fetchAdminKubeconfig, startApiProbe } from './ha/start-probe.ts'
import { installClusterManually, type ManualNode, prepareManualInstall } from './manual-install.ts'
import { measureOnLabHosts } from './on-site.ts'
import type { BenchRow } from './row.ts'
import { timeWithTimeline } from './timeline.ts'
import { asFirstServerConfig, withDefaultEtcdTiming, toManualInstallConfig } from './manual-config.ts'

const example = fileURLToPath(new URL('../deploy/examples/ha-three.yaml', import.meta.url))

const NAMES = ['drover-1', 'drover-2', 'drover-3', 'drover-4', 'drover-5'] as const
const SERVERS = 3
const twinOf = (name: string): string => name.replace('drover', 'hand')

/** The measurements from one installation of three servers and two agents. */
type Measurement = {
  readonly seconds: number
  readonly twoVoters: number
  readonly apiGap: number
  readonly writeGap: number
}

/**
 * Measures turning five fresh hosts into three servers and two agents, all Ready. Drover goes first, then a
 * manual script does the same on five other hosts of the lab, with the same binary from the same URL. Both
 * times the API is polled every 100 ms, and at the end the etcd leader loses power.
 */
export const measureThreeServerInstall = (): Promise<readonly BenchRow[]> =>
  measureOnLabHosts(
    'three servers and two agents',
    { name: 'bench-ha', hosts: [...NAMES, ...NAMES.map(twinOf)] },
    measure,
  )

const measure = async (site: Site): Promise<readonly BenchRow[]> => {
  const hosts = NAMES.map((name) => site.lab.host(name))
  await Promise.all(
    hosts.map((host, index) => site.join(host, '--label', `role=${index < SERVERS ? 'server' : 'worker'}`)),
  )
  await Promise.all(hosts.map(({ name }) => site.inventory(name)))
  const drover = await measureDuring(site, hosts, () => byDrover(site))
  const settings = await Promise.all(hosts.map((host) => host.readFile(K3S_LAYOUT.dropIn)))
  await Promise.all(hosts.filter((host) => host.leader() !== undefined).map((host) => host.powerCut()))
  const twins = hosts.map(({ name }) => site.lab.host(twinOf(name)))
  const hand = await measureDuring(site, twins, () =>
    installClusterManually(manualNodesOf(hosts, twins, settings), prepareManualInstall(site)),
  )
  return rowsOf(site, { drover, hand })
}

const byDrover = (site: Site): Promise<string> =>
  site.must(
    [
      'apply',
      '-f',
      site.spec('ha', readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION')),
      '--yes',
      '--wait',
    ],
    { timeoutMs: 900_000 },
  )

/**
 * Builds the manual script's node list, with k3s's default etcd timing. The first server is the one that the
 * agents' config points to.
 */
const manualNodesOf = (
  hosts: readonly Host[],
  twins: readonly Host[],
  settings: readonly string[],
): readonly [ManualNode, ...ManualNode[]] => {
  const pairs = hosts.flatMap((host, index) =>
    twins[index] === undefined ? [] : [[host, twins[index]] as const],
  )
  const serverUrl = serverUrlFromConfig(settings.at(-1) ?? '')
  const firstIndex = hosts.findIndex(({ address }) => serverUrl?.includes(`//${address}:`) === true)
  const parts = twins.map((host, index): ManualNode => {
    const config = withDefaultEtcdTiming(toManualInstallConfig(pairs, settings[index] ?? ''))
    return {
      host,
      role: index < SERVERS ? 'server' : 'agent',
      config: index === firstIndex ? asFirstServerConfig(config) : config,
    }
  })
  const [first] = parts.splice(firstIndex, 1)
  if (first === undefined) throw new Error('no host is named as the first server')
  return [first, ...parts]
}

const measureDuring = async (
  site: Site,
  hosts: readonly Host[],
  work: () => Promise<unknown>,
): Promise<Measurement> => {
  const servers = hosts.slice(0, SERVERS)
  const voters = servers.map(sampleVoterCount)
  const probing = Promise.any(
    servers.map(async (server) => ({ server, admin: await fetchAdminKubeconfig(site, server) })),
  ).then(({ server, admin }) => ({
    admin,
    probe: startApiProbe(site, server, { kubeconfig: admin, mode: 'read' }),
  }))
  try {
    const seconds = await timeWithTimeline(site, work)
    const { admin, probe } = await probing
    const apiGap = longestGap(probe.times, Date.now()) / 1000
    probe.stop()
    // Measure how long etcd had only two voters. Readings from all servers are merged by time, because a
    // server that has just joined responds late.
    const twoVoters = secondsWithVoterCount(
      voters.flatMap(({ counts }) => counts).toSorted((a, b) => a.at - b.at),
      2,
    )
    return { seconds, apiGap, twoVoters, writeGap: await measureLeaderFailover(site, servers, admin) }
  } finally {
    for (const voter of voters) voter.stop()
  }
}

const s = (seconds: number): string => `${seconds.toFixed(1)} s`

const rowsOf = (
  site: Site,
  { drover, hand }: { readonly drover: Measurement; readonly hand: Measurement },
): readonly BenchRow[] => {
  const k3s = `${site.k3s.isReal ? 'real' : 'stand-in'} ${site.k3s.version}`
  return [
    {
      name: '3 servers and 2 agents, Drover, apply to Ready',
      value: s(drover.seconds),
      limit: '1',
      ratio: (drover.seconds / hand.seconds).toFixed(2),
      k3s,
    },
    { name: '3 servers and 2 agents, hand script', value: s(hand.seconds), ratio: '1', k3s },
    { name: 'two voters for, Drover', value: s(drover.twoVoters), limit: '10 s', k3s },
    { name: 'two voters for, hand script', value: s(hand.twoVoters), k3s },
    { name: 'longest gap of the API meanwhile, Drover', value: s(drover.apiGap), limit: 'one election', k3s },
    { name: 'longest gap of the API meanwhile, hand script', value: s(hand.apiGap), k3s },
    {
      name: "writes missing after the leader's power cut, Drover's timing",
      value: s(drover.writeGap),
      limit: '2 s',
      k3s,
    },
    { name: "writes missing after the leader's power cut, k3s's timing", value: s(hand.writeGap), k3s },
  ]
}
