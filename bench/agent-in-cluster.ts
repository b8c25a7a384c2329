import { setTimeout as wait } from 'node:timers/promises'
import { findAgentPids } from '../test/lab/drover/journal-triggers.ts'
import type { Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'
import { measureEmptyNode, memoryRows } from './agent-at-rest.ts'
import { measureOnHealthyCluster } from './on-site.ts'
import {
  cpuTimeMsIn,
  cpuTimeWithChildrenMsOf,
  readProcessMemory,
  type ProcessMemory,
} from './process-stats.ts'
import { median, type BenchOptions, type BenchRow } from './row.ts'

const SAMPLES = 9

/** The CPU time of a host's k3s process, without containerd and the pods. */
const readK3sCpuMs = async (host: Host): Promise<number> =>
  cpuTimeMsIn(
    await host.must('cat /proc/$(systemctl show -p MainPID --value k3s k3s-agent | grep "^[1-9]")/stat'),
  )

/**
 * Measures the resident Drover agent of each host for `ms` milliseconds. Its CPU time includes the programs
 * that it runs and all its other work, so it is an upper bound for the health checks.
 */
export const measureAgentsOf = async (site: Site, ms: number): Promise<readonly BenchRow[]> => {
  const agents = await Array.fromAsync(site.lab.hosts(), async (host) => {
    const [pid] = findAgentPids(site.lab.name, host, 'run')
    if (pid === undefined) throw new Error(`no Drover agent runs on ${host.name}`)
    const k3sMsBefore = await readK3sCpuMs(host)
    return {
      host,
      pid,
      k3sMsBefore,
      cpuMsBefore: cpuTimeWithChildrenMsOf(pid),
      samples: [] as ProcessMemory[],
    }
  })
  const startedAt = performance.now()
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    await wait(ms / SAMPLES)
    for (const { pid, samples } of agents) samples.push(readProcessMemory(pid))
  }
  const elapsedMs = performance.now() - startedAt
  const percentOf = (cpuMs: number): string => `${((cpuMs / elapsedMs) * 100).toFixed(2)}%`
  const cpuRows = await Array.fromAsync(agents, async ({ host, pid, cpuMsBefore, k3sMsBefore }) => {
    const agentMs = cpuTimeWithChildrenMsOf(pid) - cpuMsBefore
    const k3sMs = (await readK3sCpuMs(host)) - k3sMsBefore
    return {
      name: `agent on ${host.name}, CPU with its health checks; ${percentOf(k3sMs)} for its k3s`,
      value: `${percentOf(agentMs)} of a core`,
      ratio: (agentMs / k3sMs).toFixed(2),
      limit: '<= 1%; 0.08 times on an etcd server',
    }
  })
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
