import { setTimeout as wait } from 'node:timers/promises'
import { findAgentPids } from '../test/lab/drover/journal-triggers.ts'
import type { Site } from '../test/lab/drover/site.ts'
import { measureEmptyNode, memoryRows } from './agent-at-rest.ts'
import { measureOnHealthyCluster } from './on-site.ts'
import { cpuTimeWithChildrenMsOf, readProcessMemory, type ProcessMemory } from './process-stats.ts'
import { median, type BenchOptions, type BenchRow } from './row.ts'

const SAMPLES = 9

/**
 * Measures the resident Drover agent of each host for `ms` milliseconds. Its CPU time includes the programs
 * that it runs and all its other work, so it is an upper bound for the health checks.
 */
export const measureAgentsOf = async (site: Site, ms: number): Promise<readonly BenchRow[]> => {
  const agents = site.lab.hosts().map((host) => {
    const [pid] = findAgentPids(site.lab.name, host, 'run')
    if (pid === undefined) throw new Error(`no Drover agent runs on ${host.name}`)
    return { host, pid, cpuMsBefore: cpuTimeWithChildrenMsOf(pid), samples: [] as ProcessMemory[] }
  })
  const startedAt = performance.now()
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    await wait(ms / SAMPLES)
    for (const { pid, samples } of agents) samples.push(readProcessMemory(pid))
  }
  const elapsedMs = performance.now() - startedAt
  const cpuRows = agents.map(({ host, pid, cpuMsBefore }) => ({
    name: `agent on ${host.name}, CPU with its health checks`,
    value: `${(((cpuTimeWithChildrenMsOf(pid) - cpuMsBefore) / elapsedMs) * 100).toFixed(2)}% of a core`,
    limit: '<= 1%',
  }))
  const node = `/proc/${String(agents[0]?.pid)}/exe`
  const empty = await measureEmptyNode(node, site.adminDir, [])
  const medianOf = (samples: readonly ProcessMemory[]): ProcessMemory => ({
    resident: median(samples.map(({ resident }) => resident)),
    anonymous: median(samples.map(({ anonymous }) => anonymous)),
  })
  return [
    ...cpuRows,
    ...agents.flatMap(({ host, samples }) => memoryRows(`on ${host.name}`, medianOf(samples), empty)),
  ]
}

/** Measures the CPU time and memory of the Drover agents of a healthy, idle cluster. */
export const measureAgentInCluster = (options: BenchOptions): Promise<readonly BenchRow[]> =>
  measureOnHealthyCluster('agent in a cluster', options.site ?? 'pair', (site) =>
    measureAgentsOf(site, (options.minutes ?? 4) * 60_000),
  )
