import { K3S_LAYOUT } from '@drover/protocol'
import type { Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'
import { until } from '../test/lab/until.ts'
import { longestGap } from './ha/gaps.ts'
import { fetchAdminKubeconfig, startApiProbe } from './ha/start-probe.ts'
import {
  installClusterManually,
  joinNodesManually,
  type ManualNode,
  prepareManualInstall,
  migrateToEtcdManually,
} from './manual-install.ts'
import { measureOnLabHosts } from './on-site.ts'
import type { BenchRow } from './row.ts'
import { timeWithTimeline } from './timeline.ts'
import { asFirstServerConfig, withDefaultEtcdTiming, toManualInstallConfig } from './manual-config.ts'

const NAMES = ['drover-1', 'drover-2', 'drover-3'] as const
const twinOf = (name: string): string => name.replace('drover', 'hand')

const specOf = (count: number): string => `
cluster: grown
k3s: { version: VERSION }
servers: { names: [${NAMES.slice(0, count).join(', ')}] }
options: { disable: [traefik, servicelb] }
`

/** The time to grow from one server to three, and the longest API outage on the first server during that time. */
type Measurement = { readonly seconds: number; readonly apiGap: number }

/**
 * Measures growing from one SQLite server to three etcd servers. Drover goes first. Then a manual script,
 * which copies the datastore first, does the same on three other hosts of the same lab.
 */
export const measureGrowToHa = (): Promise<readonly BenchRow[]> =>
  measureOnLabHosts(
    'SQLite to three servers',
    { name: 'bench-grown', hosts: [...NAMES, ...NAMES.map(twinOf)] },
    measure,
  )

const apply = (site: Site, count: number): Promise<string> =>
  site.must(['apply', '-f', site.spec(`grown-${String(count)}`, specOf(count)), '--yes', '--wait'], {
    timeoutMs: 900_000,
  })

const measure = async (site: Site): Promise<readonly BenchRow[]> => {
  const hosts = NAMES.map((name) => site.lab.host(name))
  await Promise.all(hosts.map((host) => site.join(host)))
  await Promise.all(hosts.map(({ name }) => site.inventory(name)))
  await apply(site, 1)
  const small = await settingsOn(hosts.slice(0, 1))
  const drover = await measureDuring(site, hosts, () => apply(site, 3))
  const large = await settingsOn(hosts)
  await Promise.all(hosts.map((host) => host.powerCut()))
  const hand = await handScript(site, hosts, { small, large })
  const k3s = `${site.k3s.isReal ? 'real' : 'stand-in'} ${site.k3s.version}`
  const s = (seconds: number): string => `${seconds.toFixed(1)} s`
  return [
    {
      name: 'one server on SQLite to three on etcd, Drover',
      value: s(drover.seconds),
      limit: '1',
      ratio: (drover.seconds / hand.seconds).toFixed(2),
      k3s,
    },
    { name: 'one server on SQLite to three on etcd, hand script', value: s(hand.seconds), ratio: '1', k3s },
    { name: 'API away meanwhile, Drover', value: s(drover.apiGap), k3s },
    { name: 'API away meanwhile, hand script', value: s(hand.apiGap), k3s },
  ]
}

const settingsOn = (hosts: readonly Host[]): Promise<string[]> =>
  Promise.all(hosts.map((host) => host.readFile(K3S_LAYOUT.dropIn)))

const measureDuring = async (
  site: Site,
  [server]: readonly Host[],
  work: () => Promise<unknown>,
): Promise<Measurement> => {
  if (server === undefined) throw new Error('there are no hosts')
  const probe = startApiProbe(site, server, {
    kubeconfig: await fetchAdminKubeconfig(site, server),
    mode: 'read',
  })
  try {
    await until('a first answer', () => (probe.times.length > 0 ? true : null)) // Wait for a first response, because an API outage is measured as the gap between two responses.
    return {
      seconds: await timeWithTimeline(site, work),
      apiGap: longestGap(probe.times, Date.now()) / 1000,
    }
  } finally {
    probe.stop()
  }
}

type Settings = { readonly small: readonly string[]; readonly large: readonly string[] }

const handScript = async (
  site: Site,
  hosts: readonly Host[],
  { small, large }: Settings,
): Promise<Measurement> => {
  const twins = hosts.map(({ name }) => site.lab.host(twinOf(name)))
  const pairs = hosts.flatMap((host, index) =>
    twins[index] === undefined ? [] : [[host, twins[index]] as const],
  )
  const partOf = (host: Host, text: string | undefined): ManualNode => ({
    host,
    role: 'server',
    config: withDefaultEtcdTiming(toManualInstallConfig(pairs, text ?? '')),
  })
  const [first, ...others] = twins
  if (first === undefined) throw new Error('there are no hosts')
  const prepared = prepareManualInstall(site)
  await installClusterManually([partOf(first, small[0])], prepared)
  const grown = partOf(first, asFirstServerConfig(large[0] ?? ''))
  return measureDuring(site, twins, async () => {
    await migrateToEtcdManually(grown)
    await joinNodesManually(
      grown,
      others.map((host, index) => partOf(host, large[index + 1])),
      prepared,
    )
  })
}
