import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { SESSION_TIMEOUTS_MS } from '@drover/protocol/wire'
import { DEFAULT_HUB_LIMITS } from '../packages/coordinator/src/hub/index.ts'
import { cpuTimeMsOf, stopProcess, readProcessMemory, pidOf, measureCpuPercent } from './process-stats.ts'
import { formatMegabytes, type BenchRow } from './row.ts'
import type { SimulatedHostsStatus, CoordinatorEndpoint, SimulatedHostsCommand } from './sessions/messages.ts'
import { nextChildMessage, forkBenchProcess } from './sessions/child-process.ts'

const HOSTS = 1_000
/**
 * How long to wait before measuring idle cost. Once the coordinator has sent a host nothing for
 * `DEFAULT_HUB_LIMITS.times.idle`, it treats the host as idle and reads its messages in batches.
 */
const SETTLE_MS = DEFAULT_HUB_LIMITS.times.idle + 15_000
const MINUTE_MS = 60_000
const FACTS_EVERY_MS = 30_000

/**
 * Measures a full coordinator with 1,000 hosts over TLS on loopback: enrolment time, memory per session and
 * idle CPU use.
 */
export const measureAgentSessions = async (): Promise<readonly BenchRow[]> => {
  const root = mkdtempSync(join(tmpdir(), 'drover-bench-'))
  const coordinator = forkBenchProcess('coordinator', [root, String(HOSTS)])
  const endpoint = await nextChildMessage<CoordinatorEndpoint>(coordinator)
  const hosts = forkBenchProcess('hosts', [String(HOSTS)])
  try {
    await nextChildMessage<SimulatedHostsStatus>(hosts)
    return await measure({ coordinator: pidOf(coordinator), hosts, place: endpoint })
  } finally {
    await stopProcess(hosts)
    await stopProcess(coordinator)
    rmSync(root, { recursive: true, force: true })
  }
}

type Processes = {
  readonly coordinator: number
  readonly hosts: ChildProcess
  readonly place: CoordinatorEndpoint
}

const measure = async ({ coordinator, hosts, place: endpoint }: Processes): Promise<readonly BenchRow[]> => {
  const send = (message: SimulatedHostsCommand): void => void hosts.send(message)
  const before = { busy: cpuTimeMsOf(coordinator), memory: readProcessMemory(coordinator) }
  const open = nextChildMessage<SimulatedHostsStatus>(hosts)
  send({ do: 'enrol', place: endpoint })
  const opened = await open
  if (opened.is !== 'open') throw new Error('the hosts did not enrol')
  const enrolling = cpuTimeMsOf(coordinator) - before.busy
  await wait(SETTLE_MS)
  const { resident } = readProcessMemory(coordinator)
  const heartbeats = await measureCpuPercent(coordinator, MINUTE_MS)
  send({ do: 'facts', everyMs: FACTS_EVERY_MS })
  const all = await measureCpuPercent(coordinator, MINUTE_MS)
  const each = ((resident - before.memory.resident) * 1000) / HOSTS
  const beat = `${String(SESSION_TIMEOUTS_MS.heartbeat / 1000)} s`
  return [
    {
      name: `${String(HOSTS)} hosts enrolled, coordinator's processor time`,
      value: `${(opened.ms / 1000).toFixed(1)} s, ${(enrolling / 1000).toFixed(1)} s`,
    },
    { name: 'attempts of theirs that had to be repeated', value: String(opened.lost) },
    {
      name: `memory of the coordinator with ${String(HOSTS)} sessions, without`,
      value: `${formatMegabytes(resident)}, ${formatMegabytes(before.memory.resident)}`,
    },
    { name: 'memory of a session', value: `${each.toFixed(0)} kB` },
    {
      name: `coordinator with ${String(HOSTS)} sessions, heartbeats every ${beat}`,
      value: heartbeats,
      limit: '<= 5 %',
    },
    { name: `the same and facts every ${String(FACTS_EVERY_MS / 1000)} s`, value: all },
  ]
}
