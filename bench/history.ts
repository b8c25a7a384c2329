import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { setPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { homeAt } from '../packages/coordinator/src/home.ts'
import { createTestClock } from '../test/kit/coordinator/clock.ts'
import { startTestCoordinator } from '../test/kit/coordinator/coordinator.ts'
import { type Made, makeFleet } from '../test/kit/history/fleet.ts'
import { liveYear } from '../test/kit/history/year.ts'
import { end, memoryOf, pidOf, shareOfCore } from './process-figures.ts'
import { megabytes, type Row } from './row.ts'
import { connectHosts, reportFacts } from './sessions/connect-hosts.ts'
import type { Asked, Held, Place, Times } from './sessions/messages.ts'
import { heard, startPart } from './sessions/parts.ts'
import { startShipped } from './sessions/shipped.ts'

const CLUSTERS = 333
/** The interval at which real agents report facts. */
const FACTS_EVERY_MS = 30_000
const SETTLE_MS = 30_000
const YEAR = 365 * 86_400_000
const TIMES = 200
const HOSTS_GIVE_WAY = 10
/** Only root can raise a process's priority again after lowering it. */
const IS_ROOT = process.getuid?.() === 0
const ROUTES = [
  '/api/v1/clusters',
  '/api/v1/clusters/site-0',
  '/api/v1/hosts',
  '/api/v1/runs',
  '/api/v1/runs?limit=50',
] as const

type Fleet = { readonly root: string; readonly made: readonly Made[] }

/** Creates a coordinator data directory with one year of history that ends now. */
const makeFleetOfAYear = async (): Promise<Fleet> => {
  const coordinator = await startTestCoordinator({ clock: createTestClock(Date.now() - YEAR) })
  const made = await makeFleet(coordinator, CLUSTERS)
  await liveYear(coordinator)
  await coordinator.stop()
  return { root: coordinator.root, made }
}

const heldBy = (coordinator: ChildProcess): Promise<number> => {
  const answer = heard<Held>(coordinator)
  coordinator.send('held')
  return answer.then(({ heldMs }) => heldMs)
}

const ms = (value: number | undefined): string => `${(value ?? Number.NaN).toFixed(0)} ms`

type Parts = { readonly coordinator: ChildProcess; readonly asker: ChildProcess; readonly place: Place }

const timesOf = async ({ asker, place }: Parts, path: string, times: number): Promise<readonly number[]> => {
  const answer = heard<Times>(asker)
  asker.send({ place, path, times } satisfies Asked)
  return (await answer).ms
}

const rowOf = async (parts: Parts, path: string): Promise<Row> => {
  await timesOf(parts, path, 1)
  await heldBy(parts.coordinator)
  const times = await timesOf(parts, path, TIMES)
  const [median, late] = [times[TIMES / 2], times[Math.floor(TIMES * 0.99)]]
  const held = await heldBy(parts.coordinator)
  return {
    name: `GET ${path.replace('/api/v1', '')} after a year: median, p99, event loop held at most`,
    value: `${ms(median)}, ${ms(late)}, ${ms(held)}`,
    limit: 'p99 and held <= 50 ms',
  }
}

/**
 * Measures the coordinator's resource use and API latency with a year of history for 333 clusters and 999
 * connected hosts. Real hosts are separate machines, so the process that simulates them runs at a lower
 * priority.
 */
export const measureHistory = async (): Promise<readonly Row[]> => {
  const { root, made } = await makeFleetOfAYear()
  const shipped = mkdtempSync(join(tmpdir(), 'drover-history-'))
  const coordinator = await startShipped(shipped, [root, '1000'])
  const asker = startPart('ask', [])
  if (IS_ROOT) setPriority(HOSTS_GIVE_WAY)
  const over = new AbortController()
  try {
    const place = await heard<Place>(coordinator)
    const hosts = made.flatMap((cluster) => cluster.hosts.map((host) => ({ host, nodes: cluster.nodes })))
    const { connected } = await connectHosts(hosts, place)
    const reporting = reportFacts(connected, { everyMs: FACTS_EVERY_MS, signal: over.signal })
    await wait(SETTLE_MS)
    const rest = await shareOfCore(pidOf(coordinator), SETTLE_MS)
    const rows: Row[] = []
    for (const path of ROUTES) rows.push(await rowOf({ coordinator, asker, place }, path))
    const { resident } = memoryOf(pidOf(coordinator))
    over.abort()
    await reporting
    for (const { link } of connected) await link.close()
    const { size } = statSync(homeAt(root).database)
    return [
      ...rows,
      { name: 'coordinator with these clusters at rest', value: rest },
      { name: 'database after a year', value: megabytes(size / 1e6), limit: '<= 300 MB' },
      {
        name: 'memory of the coordinator then',
        value: megabytes(resident),
        limit: '<= 400 MB',
      },
    ]
  } finally {
    if (IS_ROOT) setPriority(0)
    for (const part of [asker, coordinator]) await end(part)
    for (const folder of [root, shipped]) rmSync(folder, { recursive: true, force: true })
  }
}
