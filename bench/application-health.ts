import { setTimeout as wait } from 'node:timers/promises'
import { findAgentPids } from '../test/lab/drover/journal-triggers.ts'
import type { Site } from '../test/lab/drover/site.ts'
import { applyObjects } from '../test/lab/drover/volume-lab.ts'
import { deploymentOf } from '../test/lab/faults/application-faults.ts'
import type { Host } from '../test/lab/host.ts'
import { until } from '../test/lab/until.ts'
import { measureOnLabHosts } from './on-site.ts'
import { cpuTimeWithChildrenMsOf, readProcessMemory } from './process-stats.ts'
import { type BenchOptions, type BenchRow, median } from './row.ts'

const TITLE = 'application health'
const DEPLOYMENTS = 100
const REPLICAS = 30
const SAMPLES = 9
/** By then, each Deployment counts as down. */
const WARM_UP_MS = 330_000
const AGENT = '/opt/drover/current/agent.cjs'

/** The control runs the same program, without the entry in its list of checks. */
const removeCheck = async (host: Host): Promise<void> => {
  const program = await host.readFile(AGENT)
  const without = program.replace(/,\s*\[["`]applications["`],\s*[\w$]+\]/, '')
  if (without === program) throw new Error(`${AGENT} has no entry for the check`)
  await host.writeFile(AGENT, without)
}

/** No scheduler places these pods, so each Deployment is down, which is the most work for the check. */
const createCluster = async (site: Site, host: Host): Promise<void> => {
  const spec = `cluster: ${host.name}
k3s: { version: VERSION, origin: cache }
servers: { names: [${host.name}] }
options: { disable: [traefik, metrics-server, servicelb, local-storage, coredns] }`
  const file = site.spec(host.name, spec)
  const canPlan = async (): Promise<true | null> =>
    (await site.drover(['plan', '-f', file])).code === 0 || null
  await until(`the inventory of ${host.name}`, canPlan, { limitMs: 120_000, everyMs: 2000 })
  await site.must(['apply', '-f', file, '--yes', '--wait'], { timeoutMs: 600_000 })
  const deployments = Array.from({ length: DEPLOYMENTS }, (_, at) =>
    deploymentOf(`web-${String(at)}`, {}, { schedulerName: 'none' }),
  )
  await applyObjects(
    host,
    deployments.map((one) => ({ ...one, spec: { ...one.spec, replicas: REPLICAS } })),
  )
  const count = "k3s kubectl get deploy -o jsonpath='{.items[*].status.replicas}'"
  const isComplete = async (): Promise<true | null> =>
    (await host.must(count)).split(' ').filter((one) => Number(one) === REPLICAS).length === DEPLOYMENTS ||
    null
  await until('the pods', isComplete, { limitMs: 900_000, everyMs: 15_000 })
}

const measure = async (site: Site, ms: number): Promise<readonly BenchRow[]> => {
  const hosts = site.lab.hosts()
  for (const host of hosts) await site.enrol(host, (await site.must(['join-command', '-q'])).trim())
  await Promise.all(hosts.map((host) => createCluster(site, host)))
  await removeCheck(site.lab.host('without'))
  await Promise.all(hosts.map((host) => host.must('systemctl restart drover-agent')))
  await wait(WARM_UP_MS)
  const agents = hosts.map((host) => {
    const [pid = 0] = findAgentPids(site.lab.name, host, 'run')
    return { pid, cpuMs: cpuTimeWithChildrenMsOf(pid), resident: [] as number[] }
  })
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    await wait(ms / SAMPLES)
    for (const { pid, resident } of agents) resident.push(readProcessMemory(pid).resident)
  }
  const compare = ([checked = 0, control = 0]: readonly number[], unit: string): string =>
    `${(checked / control).toFixed(2)} x (${checked.toFixed(2)}; ${control.toFixed(2)} ${unit})`
  const cpu = agents.map(({ pid, cpuMs }) => ((cpuTimeWithChildrenMsOf(pid) - cpuMs) / ms) * 100)
  const memory = agents.map(({ resident }) => median(resident))
  return [
    {
      name: "a server's Drover agent with 3,000 pods: CPU",
      value: compare(cpu, '% of a core'),
      limit: '1.3 x',
    },
    { name: 'its resident memory', value: compare(memory, 'MB'), limit: '1.1 x' },
  ]
}

/** Compares the Drover agents of two equal clusters, with and without the check of applications. */
export const measureApplications = async ({ minutes = 6 }: BenchOptions): Promise<readonly BenchRow[]> =>
  (process.env['K3S_BIN'] ?? '') === ''
    ? [{ name: TITLE, value: 'needs K3S_BIN' }]
    : measureOnLabHosts(TITLE, { name: 'bench-apps', hosts: ['with', 'without'] }, (site) =>
        measure(site, minutes * 60_000),
      )
