import { enrolServerAndWorker } from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { createHostViewBuilder } from './host.ts'
import { createCachedHostViewBuilder } from './cached-hosts.ts'

const fixture = useSite(enrolServerAndWorker)

it('cached host views equal the uncached ones, and each is the same object until its host changes', async () => {
  await fixture.startRun()
  await fixture.until('done')
  const { context, clock } = fixture.coordinator
  const show = () => {
    const rows = [...context.state.hosts.values()]
    const cached = rows.map(createCachedHostViewBuilder(context.state, context.now()))
    expect(cached).toEqual(rows.map(createHostViewBuilder(context.state, context.now())))
    return cached
  }
  const before = show()
  expect(show().map((host, at) => host === before[at])).toEqual([true, true])
  clock.advance(5_000)
  const [server, worker] = show()
  expect([server?.lastSeen, worker?.lastSeen]).toEqual(before.map(({ lastSeen }) => (lastSeen ?? 0) + 5_000))
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  const after = show()
  expect([after[0] === server, after[1]?.online]).toEqual([true, false])
  clock.advance(60_000)
  expect(show()[0]?.stale).toContain('facts')
  delete fixture.site.nodes['node-2']
  await fixture.coordinator.plan()
  show()
})
