import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enableUsageReports } from '@drover/test/kit/coordinator/usage-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { recordHostFreeSpace } from './record-free-space.ts'
import { freeSpaceSamplesOf } from './free-space-samples.ts'

const DAY_MS = 86_400_000
const site = useSite()

it('keeps one free-space sample per day and connected host for eight days, across a restart', async () => {
  const { context, clock, stop, root } = site.coordinator
  const [host] = site.site.hosts
  const usage = { cpuPercent: 5, memoryUsedMb: 900, memoryMb: 8192, diskMb: 64_000, diskUsedMb: 1_000 }
  enableUsageReports(site.coordinator, host.id, () => usage)
  const record = async (): Promise<void> => context.withLock(() => recordHostFreeSpace(context))
  for (let day = 0; day < 10; day += 1) {
    await record()
    await record()
    clock.advance(DAY_MS)
  }
  const samples = freeSpaceSamplesOf(context.state).get(host.id)
  expect(samples).toHaveLength(8)
  expect(samples?.at(-1)?.[2]).toBe(64_000)
  await stop()
  site.coordinator = await startTestCoordinator({ root, clock })
  expect(freeSpaceSamplesOf(site.coordinator.context.state).get(host.id)).toEqual(samples)
})
