import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as wait } from 'node:timers/promises'
import { failingConditions, readConditions, waitUntilHealthy } from '../test/lab/drover/health.ts'
import { nextK3sBinary } from '../test/lab/drover/k3s-binary.ts'
import type { Site } from '../test/lab/drover/site.ts'
import { applyFaultCluster } from '../test/lab/faults/fault-site.ts'
import type { FaultSiteName } from '../test/lab/faults/fault.ts'
import { until } from '../test/lab/until.ts'
import { measureAgentsOf } from './agent-in-cluster.ts'
import { measureOnHealthyCluster } from './on-site.ts'
import type { BenchOptions, BenchRow } from './row.ts'

const PORT = 9099
const POLL_MS = 5000
/** An alert waits before it is sent, so one that the upgrade caused could arrive after it. */
const AFTER_UPGRADE_MS = 180_000

/** A webhook receiver that prints one line when it listens, and one for each request. */
const RECEIVER = `require('node:http').createServer(async (request, response) => {
  console.log(JSON.stringify(await require('node:stream/consumers').json(request)))
  response.end()
}).listen(${String(PORT)}, '127.0.0.1', () => console.log('listening'))`

const print = (line: string): void => void process.stdout.write(`${new Date().toISOString()} ${line}\n`)

/**
 * Adds a webhook channel and proves that it delivers. The returned list collects the alerts. It ends with the
 * lab.
 */
const receiveAlerts = async (site: Site): Promise<readonly string[]> => {
  const lines: string[] = []
  const { stdout } = site.lab.admin.spawn([process.execPath, '-e', RECEIVER], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  if (stdout === null) throw new Error('the webhook receiver has no output')
  createInterface({ input: stdout }).on('line', (line) => {
    print(`webhook receiver: ${line}`)
    lines.push(line)
  })
  await until('the webhook receiver', () => lines.shift() ?? null)
  await site.must(['notify', 'add', 'bench', '--to', `http://127.0.0.1:${String(PORT)}/`])
  await site.must(['notify', 'test'])
  await until('the test alert', () => lines.shift() ?? null)
  return lines
}

/** Polls the conditions for `ms` milliseconds, and returns whether the cluster was healthy at each poll. */
const watchHealth = async (site: Site, ms: number): Promise<readonly boolean[]> => {
  const polls: boolean[] = []
  for (const end = performance.now() + ms; performance.now() < end; await wait(POLL_MS)) {
    const conditions = await readConditions(site)
    for (const { type, message } of failingConditions(conditions)) print(`${type}: ${message}`)
    polls.push(conditions.healthy)
  }
  return polls
}

const measure = async (site: Site, name: FaultSiteName, ms: number): Promise<readonly BenchRow[]> => {
  const next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
  await site.must(['artifacts', 'import', next.path, '--version', next.version])
  const alerts = await receiveAlerts(site)
  const startedAt = performance.now()
  const [agentRows, before] = await Promise.all([measureAgentsOf(site, ms / 3), watchHealth(site, ms / 3)])
  print(`upgrading to ${next.version}`)
  await applyFaultCluster(site, name, next.version)
  await waitUntilHealthy(site)
  print('upgraded')
  const after = await watchHealth(site, Math.max(startedAt + ms - performance.now(), AFTER_UPGRADE_MS))
  const polls = [...before, ...after]
  const minutes = ((performance.now() - startedAt) / 60_000).toFixed(0)
  return [
    { name: `alerts in ${minutes} min with a rolling upgrade`, value: String(alerts.length), limit: '0' },
    {
      name: 'polls outside the upgrade that were not healthy',
      value: `${String(polls.filter((isHealthy) => !isHealthy).length)} of ${String(polls.length)}`,
    },
    ...agentRows,
  ]
}

/**
 * Counts the alerts that a webhook receives from a healthy cluster, which is upgraded after a third of the
 * time.
 */
export const measureQuietCluster = ({
  site = 'ha',
  minutes = 60,
}: BenchOptions): Promise<readonly BenchRow[]> =>
  measureOnHealthyCluster('alerts of a healthy cluster', site, (opened) =>
    measure(opened, site, minutes * 60_000),
  )
