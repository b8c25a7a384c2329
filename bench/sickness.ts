import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import type { BenchRow } from './row.ts'
import type { QuickStart } from '../test/lab/drover/quick-start.ts'
import { findControllerLeader, openShopCluster, turnOff, waitForSpread } from '../test/lab/drover/shop.ts'
import {
  awaitRecovery,
  hangUnderShop,
  HOST_MEMORY_MB,
  leakOn,
  missingForSickShop,
  slowDiskOn,
} from '../test/lab/drover/sick-shop.ts'

const TITLE = 'a sick host'

const logged = <T extends { readonly text: string }>(result: T): T => {
  const { text, ...figures } = result
  process.stdout.write(`${text.replace(/\nCluster home[^]*/, '')}${JSON.stringify(figures)}\n`)
  return result
}

/** The leader of the controller manager is the slowest case. */
const hangLeader = async (tour: QuickStart): Promise<number> => {
  const { errors } = logged(await hangUnderShop(tour, await findControllerLeader(tour)))
  await awaitRecovery(tour)
  return errors.single
}

type Leak = Awaited<ReturnType<typeof leakOn>>
const describeLeak = ({ apiDownSeconds, hasK3sRestarted }: Leak): string =>
  `${String(apiDownSeconds)} s${hasK3sRestarted ? ', and k3s restarts' : ''}`

const measure = async (tour: QuickStart): Promise<readonly BenchRow[]> => {
  const three = tour.lab.host('three')
  await waitForSpread(three, 3)
  const hang = await hangLeader(tour)
  const disk = logged(await slowDiskOn(tour, three))
  await awaitRecovery(tour)
  const leaks: Leak[] = []
  for (const host of tour.lab.hosts().toReversed()) leaks.push(logged(await leakOn(tour, host)))
  await turnOff(tour, 'workloadFailover', 'reserveMemory')
  await awaitRecovery(tour)
  const plainHang = await hangLeader(tour)
  const plainLeak = logged(await leakOn(tour, three))
  return [
    {
      name: `a leak makes a server's API fail for; with k3s's defaults ${describeLeak(plainLeak)}`,
      value: leaks.map(describeLeak).join('; '),
      limit: '0 s',
    },
    {
      name: `after a hang, a single replica is down for; with k3s's defaults ${plainHang.toFixed(0)} s`,
      value: `${hang.toFixed(0)} s`,
      ratio: (hang / plainHang).toFixed(2),
      limit: '90 s',
    },
    {
      name: 'the status names the leaking pod, from its start',
      value: `${leaks.map(({ seconds }) => seconds).join(', ')} s`,
      limit: '120 s',
    },
    { name: 'the status names the slow disk', value: `${String(disk.seconds)} s`, limit: '120 s' },
  ].map((row) => ({ ...row, k3s: k3sLabelOf(tour) }))
}

/** Makes the quick start's hosts sick in three ways, and repeats two of them with k3s's defaults. */
export const measureSickness = async (): Promise<readonly BenchRow[]> => {
  const missing = missingForSickShop()
  const skipped = rowsWithoutLab(TITLE) ?? (missing === null ? null : [{ name: TITLE, value: missing }])
  if (skipped !== null) return skipped
  const tour = await openShopCluster('bench-sick', HOST_MEMORY_MB)
  try {
    return await measure(tour)
  } finally {
    await tour.close()
  }
}
