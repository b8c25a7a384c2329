import { hasDnsmasq, startDhcp, waitForLease } from '../test/lab/dhcp.ts'
import { openQuickStart, type QuickStart } from '../test/lab/drover/quick-start.ts'
import { until } from '../test/lab/until.ts'
import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import type { BenchRow } from './row.ts'

const TITLE = 'a move to a new router'
const NEW: Readonly<Record<string, string>> = {
  one: '192.168.7.101',
  two: '192.168.7.102',
  three: '192.168.7.103',
}
const WAIT = { limitMs: 600_000, everyMs: 5000 }

const secondsOf = async (work: Promise<unknown>): Promise<number> => {
  const began = performance.now()
  await work
  return (performance.now() - began) / 1000
}

/** Creates ConfigMaps until all hosts lose power. Returns the names of those that the API has acknowledged. */
const writeUntilPowerCut = async (tour: QuickStart): Promise<readonly string[]> => {
  const writing = tour.laptop.must(
    'n=0; while kubectl --request-timeout 5s create configmap write-$n -o name 2>/dev/null; do n=$((n + 1)); done',
  )
  await until(
    'the first writes',
    () => tour.laptop.must('kubectl get configmap write-20').catch(() => null),
    WAIT,
  )
  await Promise.all(tour.lab.hosts().map((host) => host.powerCut()))
  return (await writing).trim().split('\n')
}

const measure = async (tour: QuickStart): Promise<readonly BenchRow[]> => {
  const router = await startDhcp(tour.lab)
  await tour.type(tour.blocks.install)
  const bringUp = await secondsOf(tour.type(`${tour.blocks.up} --yes`))
  const acknowledged = await writeUntilPowerCut(tour)
  await router.replace('192.168.7', NEW)
  await Promise.all(
    tour.lab.hosts().map((host) => host.boot().then(() => waitForLease(host, NEW[host.name] ?? ''))),
  )
  const command = `drover up ${Object.values(NEW).join(' ')}`
  const namesAll = async (): Promise<true | null> => {
    const status = await tour.type('drover status 2>&1 || true')
    return Object.values(NEW).every((ip) => status.includes(`has ${ip}`)) || null
  }
  await until('the status to name the move', namesAll, WAIT)
  const move = await secondsOf(tour.type(`${command} --yes`))
  const kept = (await tour.type('kubectl get configmaps -o name')).split('\n')
  const lost = acknowledged.filter((name) => !kept.includes(name))
  return [
    {
      name: `${TITLE}; the bring-up took ${bringUp.toFixed(0)} s`,
      value: `${move.toFixed(0)} s`,
      ratio: (move / bringUp).toFixed(2),
      limit: '1.5',
    },
    {
      name: `writes lost, of ${String(acknowledged.length)} acknowledged`,
      value: String(lost.length),
      limit: '0',
    },
  ].map((row) => ({ ...row, k3s: k3sLabelOf(tour) }))
}

/** Brings three servers up on leases, cuts their power during writes, and moves them to another subnet. */
export const measureNewRouter = async (): Promise<readonly BenchRow[]> => {
  const skipped =
    rowsWithoutLab(TITLE) ?? (hasDnsmasq() ? null : [{ name: TITLE, value: "needs Debian's dnsmasq-base" }])
  if (skipped !== null) return skipped
  const tour = await openQuickStart({
    name: 'bench-router',
    hosts: Object.keys(NEW).map((name) => ({ name })),
  })
  try {
    return await measure(tour)
  } finally {
    await tour.close()
  }
}
