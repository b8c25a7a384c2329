import { enrolServerAndWorker } from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { clusterView } from './cluster.ts'
import { cachedClusterView } from './cached-clusters.ts'

const fixture = useSite(enrolServerAndWorker)

it('the cached cluster view equals the uncached one, and is the same object until something changes', async () => {
  await fixture.startRun()
  await fixture.until('done')
  const { context, clock } = fixture.coordinator
  const show = () => {
    const cluster = context.state.clusters.get('home')
    if (cluster === undefined) throw new Error('no cluster')
    const options = { now: context.now(), pending: null }
    const cached = cachedClusterView(context.state, cluster, options)
    expect(cached).toEqual(clusterView(context.state, cluster, options))
    return cached
  }
  const first = show()
  clock.advance(1_000)
  expect(show()).toBe(first)
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  const cut = show()
  expect(cut.members.map(({ online }) => online)).toEqual([true, false])
  clock.advance(60_000)
  expect(show().api).toBe('unknown')
  await fixture.coordinator.plan()
  show()
})
