import { HostResponseSchema, type RunResponse, RunResponseSchema } from '@drover/protocol'
import { listResources, type Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'
import { until } from '../test/lab/until.ts'
import { measureOnLabHosts } from './on-site.ts'
import type { BenchRow } from './row.ts'

const NAMES = ['drover-1', 'drover-2', 'drover-3', 'drover-4'] as const
const DELAY_S = 300

const specOf = (count: number): string => `
cluster: replaced
k3s: { version: VERSION, origin: cache }
servers: { select: { role: server }, count: ${String(count)}, accept: { even: "until the next one has joined" } }
repair: { after: ${String(DELAY_S / 60)}m }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

/**
 * Compares joining a third server with automatically replacing a dead one. After the join, an etcd follower
 * loses power and the spec's repair policy replaces it with a free host. In both cases one server joins two
 * running servers.
 */
export const measureHostReplacement = (): Promise<readonly BenchRow[]> =>
  measureOnLabHosts('a dead server replaced by the policy', { name: 'bench-replaced', hosts: NAMES }, measure)

const apply = async (site: Site, count: number): Promise<number> => {
  const startedAt = performance.now()
  await site.must(['apply', '-f', site.spec(`of-${String(count)}`, specOf(count)), '--yes', '--wait'], {
    timeoutMs: 900_000,
  })
  return (performance.now() - startedAt) / 1000
}

/** Finds a server that isn't the etcd leader. Losing the leader would add an election to the measured time. */
const findEtcdFollower = async (site: Site): Promise<Host> => {
  const hosts = await listResources(site, 'hosts', HostResponseSchema)
  const found = hosts.findLast(({ role, etcd }) => role === 'server' && etcd?.leads === false)
  if (found === undefined) throw new Error('no server follows another')
  return site.lab.host(found.name)
}

const waitForRepairRun = (site: Site): Promise<RunResponse> =>
  until(
    'the run of the policy to end',
    async () => {
      const [run] = await listResources(site, 'runs', RunResponseSchema)
      if (run?.approvedBy !== 'repair in the spec') return null
      if (run.state === 'asking' || run.state === 'failed') throw new Error(JSON.stringify(run))
      return run.state === 'done' ? run : null
    },
    { limitMs: 1_200_000, everyMs: 1_000 },
  )

const measure = async (site: Site): Promise<readonly BenchRow[]> => {
  await Promise.all(NAMES.map((name) => site.join(site.lab.host(name), '--label', 'role=server')))
  await Promise.all(NAMES.map((name) => site.inventory(name)))
  await apply(site, 2)
  const join = await apply(site, 3)
  const lost = await findEtcdFollower(site)
  const at = Date.now()
  await lost.powerCut()
  const { startedAt, endedAt } = await waitForRepairRun(site)
  const beyond = (time: number | null): number => ((time ?? Number.NaN) - at) / 1000 - DELAY_S
  const k3s = `${site.k3s.isReal ? 'real' : 'stand-in'} ${site.k3s.version}`
  return [
    { name: 'a third server joins', value: `${join.toFixed(1)} s`, ratio: '1', k3s },
    {
      name: `a dead server replaced, beyond the policy's ${String(DELAY_S)} s`,
      value: `${beyond(endedAt).toFixed(1)} s`,
      limit: '1.15',
      ratio: (beyond(endedAt) / join).toFixed(2),
      k3s,
    },
    { name: 'until the policy acts, beyond them', value: `${beyond(startedAt).toFixed(1)} s`, k3s },
  ]
}
