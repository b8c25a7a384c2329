import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { recordHostFreeSpace } from './record-free-space.ts'
import { freeSpaceSamplesOf } from './free-space-samples.ts'

const DAY_MS = 86_400_000
const site = useSite()

it('keeps one free-space sample per day and connected host for eight days, across a restart', async () => {
  const { context, clock, stop, root } = site.coordinator
  const [host] = site.site.hosts
  const record = async (): Promise<void> => context.withLock(() => recordHostFreeSpace(context))
  for (let day = 0; day < 10; day += 1) {
    await record()
    await record()
    clock.advance(DAY_MS)
  }
  const samples = freeSpaceSamplesOf(context.state).get(host.id)
  expect(samples).toHaveLength(8)
  await stop()
  site.coordinator = await startTestCoordinator({ root, clock })
  expect(freeSpaceSamplesOf(site.coordinator.context.state).get(host.id)).toEqual(samples)
})
