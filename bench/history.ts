import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { setPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { dataDirAt } from '../packages/coordinator/src/system/data-dir.ts'
import { createTestClock } from '../test/kit/coordinator/clock.ts'
import { startTestCoordinator } from '../test/kit/coordinator/coordinator.ts'
import { type FleetCluster, makeFleet } from '../test/kit/history/fleet.ts'
import { simulateYearOfHistory } from '../test/kit/history/year.ts'
import { stopProcess, readProcessMemory, pidOf, measureCpuPercent } from './process-stats.ts'
import { formatMegabytes, type BenchRow } from './row.ts'
import { connectHosts, reportFacts } from './sessions/connect-hosts.ts'
import type {
  ApiTimingJob,
  CoordinatorStatus,
  CoordinatorEndpoint,
  ResponseTimes,
} from './sessions/messages.ts'
import { nextChildMessage, forkBenchProcess } from './sessions/child-process.ts'
import { bundleCoordinator } from './sessions/bundled-coordinator.ts'

const CLUSTERS = 333
/** The interval at which real agents report facts. */
const FACTS_EVERY_MS = 30_000
const SETTLE_MS = 30_000
const YEAR_MS = 365 * 86_400_000
const REQUEST_COUNT = 200
const HOSTS_NICENESS = 10
/** Only root can raise a process's priority again after lowering it. */
const IS_ROOT = process.getuid?.() === 0
const ROUTES = [
  '/api/v1/clusters',
  '/api/v1/clusters/site-0',
  '/api/v1/hosts',
  '/api/v1/runs',
  '/api/v1/runs?limit=50',
] as const

type Fleet = { readonly root: string; readonly made: readonly FleetCluster[] }

/** Creates a coordinator data directory with one year of history that ends now. */
const createYearOldFleet = async (): Promise<Fleet> => {
  const coordinator = await startTestCoordinator({ clock: createTestClock(Date.now() - YEAR_MS) })
  const made = await makeFleet(coordinator, CLUSTERS)
  await simulateYearOfHistory(coordinator)
  await coordinator.stop()
  return { root: coordinator.root, made }
}

const longestEventLoopDelay = (coordinator: ChildProcess): Promise<number> => {
  const answer = nextChildMessage<CoordinatorStatus>(coordinator)
  coordinator.send({})
  return answer.then(({ heldMs }) => heldMs)
}

const ms = (value: number | undefined): string => `${(value ?? Number.NaN).toFixed(0)} ms`

type Processes = {
  readonly coordinator: ChildProcess
  readonly asker: ChildProcess
  readonly place: CoordinatorEndpoint
}

const timesOf = async (
  { asker: client, place: endpoint }: Processes,
  path: string,
  times: number,
): Promise<readonly number[]> => {
  const answer = nextChildMessage<ResponseTimes>(client)
  client.send({ place: endpoint, path, times } satisfies ApiTimingJob)
  return (await answer).ms
}

const rowOf = async (parts: Processes, path: string): Promise<BenchRow> => {
  await timesOf(parts, path, 1)
  await longestEventLoopDelay(parts.coordinator)
  const times = await timesOf(parts, path, REQUEST_COUNT)
  const median = times[REQUEST_COUNT / 2]
  const p99 = times[Math.floor(REQUEST_COUNT * 0.99)]
  const held = await longestEventLoopDelay(parts.coordinator)
  return {
    name: `GET ${path.replace('/api/v1', '')} after a year: median, p99, event loop held at most`,
    value: `${ms(median)}, ${ms(p99)}, ${ms(held)}`,
    limit: 'p99 and held <= 50 ms',
  }
}

/**
 * Measures the coordinator's resource use and API latency with a year of history for 333 clusters and 999
 * connected hosts. Real hosts are separate machines, so the process that simulates them runs at a lower
 * priority.
 */
export const measureHistory = async (): Promise<readonly BenchRow[]> => {
  const { root, made } = await createYearOldFleet()
  const shipped = mkdtempSync(join(tmpdir(), 'drover-history-'))
  const coordinator = (await bundleCoordinator(shipped))({ root, uses: 1_000 })
  const client = forkBenchProcess('ask', [])
  if (IS_ROOT) setPriority(HOSTS_NICENESS)
  const stop = new AbortController()
  try {
    const endpoint = await nextChildMessage<CoordinatorEndpoint>(coordinator)
    const hosts = made.flatMap((cluster) => cluster.hosts.map((host) => ({ host, nodes: cluster.nodes })))
    const { connected } = await connectHosts(hosts, endpoint)
    const reporting = reportFacts(connected, { everyMs: FACTS_EVERY_MS, signal: stop.signal })
    await wait(SETTLE_MS)
    const rest = await measureCpuPercent(pidOf(coordinator), SETTLE_MS)
    const rows: BenchRow[] = []
    for (const path of ROUTES) rows.push(await rowOf({ coordinator, asker: client, place: endpoint }, path))
    const { resident } = readProcessMemory(pidOf(coordinator))
    stop.abort()
    await reporting
    for (const { link } of connected) await link.close()
    const { size } = statSync(dataDirAt(root).database)
    return [
      ...rows,
      { name: 'coordinator with these clusters at rest', value: rest },
      { name: 'database after a year', value: formatMegabytes(size / 1e6), limit: '<= 300 MB' },
      {
        name: 'memory of the coordinator then',
        value: formatMegabytes(resident),
        limit: '<= 400 MB',
      },
    ]
  } finally {
    if (IS_ROOT) setPriority(0)
    for (const part of [client, coordinator]) await stopProcess(part)
    for (const folder of [root, shipped]) rmSync(folder, { recursive: true, force: true })
  }
}
