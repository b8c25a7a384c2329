import { enrolSite } from '@drover/test/kit/coordinator/drive.ts'
import { cutHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { showHosts } from './host.ts'
import { showKnownHosts } from './known-hosts.ts'

const world = useSite(enrolSite)

it('cached host views equal the uncached ones, and each is the same object until its host changes', async () => {
  await world.begin()
  await world.until('done')
  const { context, clock } = world.coordinator
  const show = () => {
    const rows = [...context.world.hosts.values()]
    const known = rows.map(showKnownHosts(context.world, context.now()))
    expect(known).toEqual(rows.map(showHosts(context.world, context.now())))
    return known
  }
  const before = show()
  expect(show().map((host, at) => host === before[at])).toEqual([true, true])
  clock.advance(5_000)
  const [server, worker] = show()
  expect([server?.lastSeen, worker?.lastSeen]).toEqual(before.map(({ lastSeen }) => (lastSeen ?? 0) + 5_000))
  await cutHost(world.coordinator, world.site.hosts[1])
  const after = show()
  expect([after[0] === server, after[1]?.online]).toEqual([true, false])
  clock.advance(60_000)
  expect(show()[0]?.stale).toContain('facts')
  delete world.site.nodes['node-2']
  await world.coordinator.plan()
  show()
})
