import { enrolSite } from '@drover/test/kit/coordinator/drive.ts'
import { cutHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { showCluster } from './cluster.ts'
import { showKnownCluster } from './known-clusters.ts'

const world = useSite(enrolSite)

it('the cached cluster view equals the uncached one, and is the same object until something changes', async () => {
  await world.begin()
  await world.until('done')
  const { context, clock } = world.coordinator
  const show = () => {
    const cluster = context.world.clusters.get('home')
    if (cluster === undefined) throw new Error('no cluster')
    const about = { now: context.now(), pending: null }
    const known = showKnownCluster(context.world, cluster, about)
    expect(known).toEqual(showCluster(context.world, cluster, about))
    return known
  }
  const first = show()
  clock.advance(1_000)
  expect(show()).toBe(first)
  await cutHost(world.coordinator, world.site.hosts[1])
  const cut = show()
  expect(cut.members.map(({ online }) => online)).toEqual([true, false])
  clock.advance(60_000)
  expect(show().api).toBe('unknown')
  await world.coordinator.plan()
  show()
})
