import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { noteFreeSpace } from './note-free-space.ts'

const DAY = 86_400_000
const site = useSite()

it('keeps one free-space sample per day and connected host for eight days, across a restart', async () => {
  const { context, clock, stop, root } = site.coordinator
  const [host] = site.site.hosts
  const look = async (): Promise<void> => context.turn(() => noteFreeSpace(context))
  for (let day = 0; day < 10; day += 1) {
    await look()
    await look()
    clock.advance(DAY)
  }
  const known = context.world.freeSpace.get(host.id)
  expect(known).toHaveLength(8)
  await stop()
  site.coordinator = await startTestCoordinator({ root, clock })
  expect(site.coordinator.context.world.freeSpace.get(host.id)).toEqual(known)
})
