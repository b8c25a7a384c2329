import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { get } from 'node:https'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { DEFAULT_HUB_LIMITS } from '../packages/coordinator/src/fleet/hub/index.ts'
import { freePort } from '../test/kit/free-port.ts'
import { cpuTimeMsOf, measureCpuPercent, pidOf, readProcessMemory, stopProcess } from './process-stats.ts'
import { type BenchOptions, type BenchRow, formatMegabytes } from './row.ts'
import { bundleCoordinator } from './sessions/bundled-coordinator.ts'
import { forkBenchProcess, nextChildMessage } from './sessions/child-process.ts'
import type {
  ApiTimingJob,
  CoordinatorCommand,
  CoordinatorEndpoint,
  CoordinatorStatus,
  ResponseTimes,
} from './sessions/messages.ts'
import { seedFleet } from './sessions/seed-fleet.ts'
import { FACTS_EVERY_MS, type SimulatedHosts, simulateHosts } from './sessions/simulate-hosts.ts'
import { measureBareServer } from './sessions/bare-memory.ts'

/** After this long, the coordinator treats a host as idle and reads its messages in batches. */
const SETTLE_MS = DEFAULT_HUB_LIMITS.times.idle + 2_000
const MEASURE_MS = 2 * FACTS_EVERY_MS
const MAX_RECONNECT_MS = 300_000
const PAGE_LIMIT = 'p95 <= 100 ms; 500 ms'
/** `drover status NAME` and `drover get host NAME` send the first two. */
const LISTS: readonly { path: string; times: number; limit: string; pauseMs?: number }[] = [
  { path: '/api/v1/live?cluster=site-1', times: 100, limit: PAGE_LIMIT },
  { path: '/api/v1/hosts?name=host-1', times: 100, limit: PAGE_LIMIT },
  { path: '/api/v1/live', times: 100, limit: PAGE_LIMIT },
  { path: '/api/v1/clusters?pageSize=100', times: 100, limit: PAGE_LIMIT },
  { path: '/api/v1/hosts?pageSize=500', times: 100, limit: PAGE_LIMIT },
  { path: '/api/v1/clusters?pageSize=100&health=unhealthy', times: 100, limit: PAGE_LIMIT },
  { path: '/api/v1/clusters', times: 5, limit: '' },
  { path: '/api/v1/hosts', times: 5, limit: '' },
  { path: '/metrics', times: 4, limit: '<= 500 ms', pauseMs: 15_000 },
]

type Run = {
  readonly start: () => ChildProcess
  coordinator: ChildProcess
  readonly endpoint: CoordinatorEndpoint
  readonly fleet: SimulatedHosts
  readonly bareMb: number
  readonly size: { readonly hosts: number; readonly clusters: number }
  /** Prints a row at once, because the run takes minutes. */
  readonly add: (row: BenchRow) => void
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
const milliseconds = (ms = Number.NaN): string => `${ms.toFixed(0)} ms`

const statusOf = ({ coordinator }: Run, command: CoordinatorCommand = {}): Promise<CoordinatorStatus> => {
  const answer = nextChildMessage<CoordinatorStatus>(coordinator)
  coordinator.send(command)
  return answer
}

/** Returns the time from `since` until the condition holds, as text. */
const timeUntil = async (since: number, isDone: () => Promise<boolean>): Promise<string> => {
  while (!(await isDone())) {
    if (performance.now() - since > MAX_RECONNECT_MS) return `over ${seconds(MAX_RECONNECT_MS)}`
    await wait(1_000)
  }
  return seconds(performance.now() - since)
}

const isConnected = async (run: Run): Promise<boolean> =>
  run.fleet.counts.open === run.size.hosts && (await statusOf(run)).online === run.size.hosts

const costsOf = ({ coordinator }: Pick<Run, 'coordinator'>): string => {
  const pid = pidOf(coordinator)
  return `${seconds(cpuTimeMsOf(pid))}, ${formatMegabytes(readProcessMemory(pid).peak)}`
}

const measureConnect = async (run: Run, since: number): Promise<void> =>
  run.add({
    name: 'first connection of all hosts; CPU time and peak memory until then',
    value: `${await timeUntil(since, () => isConnected(run))}; ${costsOf(run)}`,
  })

const measureRest = async (run: Run): Promise<void> => {
  const pid = pidOf(run.coordinator)
  const { lost } = run.fleet.counts
  await statusOf(run)
  run.add({ name: 'CPU at rest', value: await measureCpuPercent(pid, MEASURE_MS), limit: '<= 50 %' })
  const { resident } = readProcessMemory(pid)
  run.add({
    name: 'resident memory at rest; of a bare TLS WebSocket server',
    value: [resident, run.bareMb].map(formatMegabytes).join('; '),
    ratio: (resident / run.bareMb).toFixed(2),
    limit: '1,600 MB',
  })
  const { healthy, heldMs, heapBytes } = await statusOf(run)
  run.add({ name: 'JavaScript heap in use', value: formatMegabytes(heapBytes / 1e6) })
  run.add({
    name: 'healthy clusters, lost sessions, longest stall',
    value: `${String(healthy)} of ${String(run.size.clusters)}, ${String(run.fleet.counts.lost - lost)}, ${milliseconds(heldMs)}`,
  })
}

const measureLists = async (run: Run): Promise<void> => {
  const client = forkBenchProcess('ask', [])
  const pid = pidOf(run.coordinator)
  try {
    for (const { path, times, limit, pauseMs = 50 } of LISTS) {
      const ask = (count: number): Promise<ResponseTimes> => {
        client.send({ place: run.endpoint, path, times: count, pauseMs } satisfies ApiTimingJob)
        return nextChildMessage<ResponseTimes>(client)
      }
      await statusOf(run)
      const [first] = (await ask(1)).ms
      const { ms, bytes } = await ask(times)
      const { heldMs } = await statusOf(run)
      const figures = [first, ms[Math.floor(times / 2)], ms[Math.ceil(times * 0.95) - 1]].map(milliseconds)
      run.add({
        name: `GET ${path}: first, median, p95; longest stall; size`,
        value: `${figures.join(', ')}; ${milliseconds(heldMs)}; ${formatMegabytes(bytes / 1e6)}`,
        limit,
      })
    }
    const { resident, peak } = readProcessMemory(pid)
    run.add({
      name: 'resident memory after the lists; peak',
      value: [resident, peak].map(formatMegabytes).join('; '),
    })
  } finally {
    await stopProcess(client)
  }
}

const STALLED_PATHS = ['/api/v1/hosts', '/api/v1/clusters', '/metrics']

/** Requests large responses and never reads them, while one host falls silent. */
const measureFaults = async (run: Run): Promise<void> => {
  const { url, api } = run.endpoint
  const { counts } = run.fleet
  const options = { headers: { authorization: `Bearer ${api}` }, rejectUnauthorized: false }
  const readers = STALLED_PATHS.map((path) =>
    get(url + path, options, () => undefined).on('error', () => undefined),
  )
  const value = await run.fleet.withSilentHost(async () => {
    const { lost } = counts
    const noticed = await timeUntil(performance.now(), async () => counts.open < run.size.hosts)
    return `${noticed}; ${String(counts.lost - lost - 1)}`
  })
  for (const reader of readers) reader.destroy()
  run.add({
    name: 'with stalled readers: a silent host is noticed; other sessions lost',
    value,
    limit: '46 s; 0',
  })
}

const measureRestart = async (run: Run): Promise<void> => {
  const since = performance.now()
  await stopProcess(run.coordinator)
  const stopped = seconds(performance.now() - since)
  run.coordinator = run.start()
  const endpoint = await nextChildMessage<CoordinatorEndpoint>(run.coordinator)
  const client = forkBenchProcess('ask', [])
  const ask = async (): Promise<number> => {
    client.send({ place: endpoint, path: '/api/v1/live?cluster=site-1', times: 1 } satisfies ApiTimingJob)
    return (await nextChildMessage<ResponseTimes>(client)).ms[0] ?? 0
  }
  const answers: number[] = []
  try {
    await ask()
    const value = `${stopped}, ${seconds(performance.now() - since)}`
    run.add({ name: 'restart: stopped, the API answers', value, limit: '<= 30 s' })
    const connected = await timeUntil(since, async () => {
      answers.push(await ask())
      return isConnected(run)
    })
    run.add({ name: 'restart: all hosts connected', value: connected, limit: '<= 200 s' })
  } finally {
    await stopProcess(client)
  }
  const sorted = answers.toSorted((a, b) => a - b)
  run.add({
    name: "restart: one cluster's overview meanwhile, median and slowest",
    value: [sorted[sorted.length >> 1], sorted.at(-1)].map(milliseconds).join(', '),
  })
  const healthy = await timeUntil(since, async () => (await statusOf(run)).healthy === run.size.clusters)
  run.add({
    name: 'restart: all clusters healthy; CPU time and peak memory until then',
    value: `${healthy}; ${costsOf(run)}`,
  })
}

/** Measures the bundled coordinator with a fleet of clusters whose hosts connect over TLS on loopback. */
export const measureAgentSessions = async ({
  hosts = 10_000,
  clusterSize = 5,
  profile,
}: BenchOptions): Promise<readonly BenchRow[]> => {
  const began = performance.now()
  const rows: BenchRow[] = []
  const print = (line: string): void =>
    void process.stdout.write(`${seconds(performance.now() - began).padStart(8)}  ${line}\n`)
  const add = (row: BenchRow): void => {
    rows.push(row)
    print(`${row.name}: ${row.value}`)
  }
  const clusters = Math.ceil(hosts / clusterSize)
  const servers = clusterSize < 3 ? 1 : 3
  const seeded = await seedFleet(clusters, { servers, agents: clusterSize - servers })
  add({
    name: 'fleet',
    value: `${String(clusters)} clusters of ${String(servers)} + ${String(clusterSize - servers)}`,
  })
  const bareMb = await measureBareServer(seeded.root, seeded.hosts.length)
  const shipped = mkdtempSync(join(tmpdir(), 'drover-bench-'))
  const startBundle = await bundleCoordinator(shipped)
  const port = await freePort()
  const options = {
    root: seeded.root,
    uses: 1,
    port,
    hasBackups: true,
    isProfiled: profile !== undefined,
  } as const
  const start = (): ChildProcess => startBundle(options)
  const running: { coordinator: ChildProcess; fleet?: SimulatedHosts } = { coordinator: start() }
  try {
    const endpoint = await nextChildMessage<CoordinatorEndpoint>(running.coordinator)
    const connectingAt = performance.now()
    const fleet = await simulateHosts(seeded.hosts, endpoint, (count) =>
      print(`${String(count)} hosts started; CPU time and peak memory: ${costsOf(running)}`),
    )
    const run: Run = Object.assign(running, {
      start,
      endpoint,
      fleet,
      bareMb,
      add,
      size: { hosts: seeded.hosts.length, clusters },
    })
    const phases = {
      connect: () => measureConnect(run, connectingAt),
      settle: () => wait(SETTLE_MS),
      rest: () => measureRest(run),
      lists: () => measureLists(run),
      faults: () => measureFaults(run),
      restart: () => measureRestart(run),
    }
    for (const [name, measure] of Object.entries(phases)) {
      await measure()
      if (profile !== undefined) await statusOf(run, { profile: resolve(`${profile}.${name}`) })
    }
    return rows
  } finally {
    await running.fleet?.stop()
    await stopProcess(running.coordinator)
    for (const folder of [seeded.root, shipped]) rmSync(folder, { recursive: true, force: true })
  }
}
