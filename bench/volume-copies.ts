import { ageRepository, measureCopyTraffic } from '../test/kit/coordinator/copy-traffic.ts'
import { useVolumeSite } from '../test/kit/coordinator/volume-site.ts'
import { type BenchRow, median } from './row.ts'

const AGE = { present: 10_000, deleted: 99_000 }

const formatKilobytes = (bytes: number): string => `${(bytes / 1000).toFixed(1)} kB`

/** Compares the traffic of a host's copy for one backup, in an aged repository and in a new one. */
export const measureVolumeCopies = async (): Promise<readonly BenchRow[]> => {
  const starts: (() => unknown)[] = []
  const ends: (() => unknown)[] = []
  const site = useVolumeSite(null, {
    beforeEach: (hook) => void starts.push(hook),
    afterEach: (hook) => void ends.unshift(hook),
  })
  const measure = async (): Promise<number> => {
    const all: number[] = []
    for (let run = 0; run < 3; run += 1) all.push(await measureCopyTraffic(site))
    return median(all)
  }
  try {
    for (const start of starts) await start()
    await site.apply('volumeBackups: true')
    await site.backUp()
    await site.awaitCopies()
    const young = await measure()
    await ageRepository(site, AGE)
    const first = await measureCopyTraffic(site)
    const aged = await measure()
    return [
      {
        name: `a copy's traffic for one backup in an aged repository; in a new one ${formatKilobytes(young)}`,
        value: formatKilobytes(aged),
        ratio: (aged / young).toFixed(2),
        limit: formatKilobytes(1.5 * young),
      },
      { name: "the same while the copy's position is unknown", value: formatKilobytes(first) },
    ]
  } finally {
    for (const end of ends) await end()
  }
}
