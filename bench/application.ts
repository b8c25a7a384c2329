import { setTimeout as delay } from 'node:timers/promises'
import type { QuickStart } from '../test/lab/drover/quick-start.ts'
import {
  bootUnderShop,
  cutPowerUnderShop,
  type Figure,
  findControllerLeader,
  listPodRows,
  missingForShop,
  openShopCluster,
  turnOff,
  waitForSpread,
} from '../test/lab/drover/shop.ts'
import { kubectl } from '../test/lab/drover/pods.ts'
import type { Host } from '../test/lab/host.ts'
import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import { type BenchRow, formatMegabytes } from './row.ts'

const TITLE = 'an application after a power cut'
/** metrics-server reads the kubelets every 15 s, and needs two readings. */
const METRICS_DELAY_MS = 35_000

const FIGURES: readonly { readonly figure: Figure; readonly name: string; readonly limit: string }[] = [
  { figure: 'dns', name: 'cluster DNS fails for', limit: '0 s' },
  { figure: 'service', name: 'a Service with two replicas has errors for', limit: '25 s' },
  { figure: 'ingress', name: 'an Ingress through the virtual IP has errors for', limit: '25 s' },
  { figure: 'single', name: 'a single stateless replica is down for', limit: '50 s' },
]

type Errors = Readonly<Record<Figure, number>>

const cutAndBoot = async (tour: QuickStart, victim: Host): Promise<Errors> => {
  const isLeader = (await findControllerLeader(tour)).name === victim.name
  const errors = await cutPowerUnderShop(tour, victim)
  process.stdout.write(`${victim.name}${isLeader ? ', the leader' : ''}: ${JSON.stringify(errors)}\n`)
  await bootUnderShop(victim)
  return errors
}

/** Takes the controller manager's leader first whenever it hasn't had its turn. */
const cutEachHost = async (tour: QuickStart): Promise<readonly Errors[]> => {
  const results: Errors[] = []
  let left = tour.lab.hosts()
  while (left[0] !== undefined) {
    const leader = await findControllerLeader(tour)
    const victim = left.find(({ name }) => name === leader.name) ?? left[0]
    results.push(await cutAndBoot(tour, victim))
    await waitForSpread(victim, 3)
    left = left.filter(({ name }) => name !== victim.name)
  }
  return results
}

/** Returns the working sets of the largest CoreDNS pod and the largest Traefik pod together, in MB. */
const readExtraMemory = async (server: Host): Promise<number> => {
  await delay(METRICS_DELAY_MS)
  const lines = (await kubectl(server, ['top', 'pods', '-n', 'kube-system', '--no-headers'])).split('\n')
  const largest = (name: string): number =>
    Math.max(
      ...lines.filter((line) => line.startsWith(name)).map((line) => Number(/(\d+)Mi/.exec(line)?.[1])),
    )
  return ((largest('coredns-') + largest('traefik-')) * 2 ** 20) / 1e6
}

const measure = async (tour: QuickStart): Promise<readonly BenchRow[]> => {
  const one = tour.lab.host('one')
  await waitForSpread(one, 3)
  const cuts = await cutEachHost(tour)
  const memory = await readExtraMemory(one)
  await turnOff(tour, 'workloadFailover')
  await waitForSpread(one, 1)
  const [dns] = await listPodRows(one, 'k8s-app=kube-dns')
  const plain = await cutAndBoot(tour, tour.lab.host(dns?.node ?? 'one'))
  const rows = FIGURES.map(({ figure, name, limit }) => {
    const seconds = cuts.map((errors) => errors[figure])
    return {
      name: `${name}; with k3s's defaults ${plain[figure].toFixed(0)} s`,
      value: `${seconds.map((value) => value.toFixed(1)).join(', ')} s`,
      ratio: (Math.max(...seconds) / plain[figure]).toFixed(2),
      limit,
    }
  })
  return [...rows, { name: 'extra memory on a host', value: formatMegabytes(memory), limit: '100 MB' }].map(
    (row) => ({ ...row, k3s: k3sLabelOf(tour) }),
  )
}

/** Cuts the power of each of three hosts with `workloadFailover`, and of the one that runs CoreDNS without it. */
export const measureApplication = async (): Promise<readonly BenchRow[]> => {
  const missing = missingForShop()
  const skipped = rowsWithoutLab(TITLE) ?? (missing === null ? null : [{ name: TITLE, value: missing }])
  if (skipped !== null) return skipped
  const tour = await openShopCluster('bench-app')
  try {
    return await measure(tour)
  } finally {
    await tour.close()
  }
}
