import { setTimeout as delay } from 'node:timers/promises'
import {
  moveForwarderTo,
  startCommandLoop,
  startRequestRecorder,
  waitUntilWorking,
} from '../test/lab/drover/host-loss.ts'
import { openQuickStart, type QuickStart } from '../test/lab/drover/quick-start.ts'
import { until } from '../test/lab/until.ts'
import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import { type BenchRow, median } from './row.ts'

const TITLE = 'kubectl get nodes with failover'
/** The coordinator's host comes last, and stays off until the alerts have arrived. */
const SERVERS = ['two', 'three', 'one']
const SAMPLES = 31
const OBSERVE_MS = 20_000
const WAIT = { limitMs: 600_000, everyMs: 1000 }

const getNodes = (server?: string): string =>
  `kubectl get nodes${server === undefined ? '' : ` --context home/${server}`}`
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

/** Alternates between both contexts, which lead to the same server. */
const measureOverhead = async ({ laptop }: QuickStart, server: string): Promise<BenchRow> => {
  const time = (command: string): string =>
    `a=$(date +%s%N); ${command} >/dev/null; echo $((($(date +%s%N) - a) / 1000))`
  const output = await laptop.must(
    `for i in $(seq ${String(SAMPLES)}); do ${time(getNodes())}; ${time(getNodes(server))}; done`,
  )
  const all = output
    .trim()
    .split('\n')
    .map((line) => Number(line) / 1000)
  const [failover = 0, direct = 0] = [0, 1].map((side) => median(all.filter((_, at) => at % 2 === side)))
  return {
    name: `${TITLE}: time added to ${direct.toFixed(0)} ms`,
    value: `${(failover - direct).toFixed(0)} ms`,
    limit: '50 ms',
    ratio: (failover / direct).toFixed(2),
  }
}

const longestGap = (times: readonly number[]): number =>
  Math.max(...times.map((at, index) => at - (times[index - 1] ?? at)))

const measureCut = async ({ lab, laptop }: QuickStart, victim: string, survivor: string) => {
  const loops = [getNodes(), getNodes(survivor)].map((command) => startCommandLoop(laptop, command))
  await until('both loops', () => loops.every(({ successes }) => successes().length > 1) || null)
  await lab.host(victim).powerCut()
  const cutAt = performance.now()
  await delay(OBSERVE_MS)
  await Promise.all(loops.map(({ stop }) => stop()))
  const [failover = 0, direct = 0] = loops.map(({ successes }) =>
    longestGap([...successes(), cutAt + OBSERVE_MS].toSorted((a, b) => a - b)),
  )
  const name = `longest gap after ${victim} loses power; on a surviving server ${seconds(direct)}`
  return { cutAt, row: { name, value: seconds(failover), limit: seconds(direct + 2000) } }
}

const measureOn = async (tour: QuickStart): Promise<readonly BenchRow[]> => {
  const { lab, laptop } = tour
  const { url, requests } = startRequestRecorder(lab)
  await tour.type(`${tour.blocks.install}\n${tour.blocks.up} -y --alert-url ${url}`)
  const rows: BenchRow[] = []
  for (const victim of SERVERS) {
    await waitUntilWorking(tour)
    const others = SERVERS.filter((name) => name !== victim)
    await moveForwarderTo(
      laptop,
      lab.host(victim),
      others.map((name) => lab.host(name)),
    )
    if (rows.length === 0) rows.push(await measureOverhead(tour, victim))
    const { cutAt, row } = await measureCut(tour, victim, others[0] ?? '')
    rows.push(row)
    if (victim === 'one') {
      await until('the alert', () => requests(/can't reach the Drover/).length > 0 || null, WAIT)
      rows.push({
        name: "alert after the coordinator's host loses power",
        value: seconds(performance.now() - cutAt),
        limit: '300 s',
      })
    } else await lab.host(victim).boot()
  }
  return rows.map((row) => ({ ...row, k3s: k3sLabelOf(tour) }))
}

/** After the quick start, cuts the power of each server in turn while the forwarder uses it. */
export const measureKubectlFailover = async (): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(TITLE)
  if (skipped !== null) return skipped
  const tour = await openQuickStart({
    name: 'bench-kubectl',
    hosts: ['one', 'two', 'three'].map((name) => ({ name })),
  })
  try {
    return await measureOn(tour)
  } finally {
    await tour.close()
  }
}
