import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { commit } from './commit.ts'
import { foretell } from './foretell.ts'
import { readEvents } from './store/events.ts'

const site = useSite()

it('emits a lasting warning once, and again only after it has cleared and come back', async () => {
  await site.begin()
  await site.until('done')
  const { context } = site.coordinator
  const cluster = context.world.clusters.get('home')
  if (cluster === undefined) throw new Error('there is no cluster')
  const snapshots = { schedule: '0 */6 * * *', timeZone: 'UTC', keep: 3 }
  await commit(context, { clusters: [{ ...cluster, spec: { ...cluster.spec, snapshots } }] })
  const look = (days: number, before: Parameters<typeof foretell>[1]): ReturnType<typeof foretell> =>
    foretell({ ...context, now: () => context.now() + days * 86_400_000 }, before)
  const told = async (): Promise<number> =>
    (await readEvents(context.db, 0, 10_000)).filter(({ said }) => said.code === 'finding.snapshot-late')
      .length

  const first = await look(3, new Map())
  const ofCluster = [...first.keys()].filter((key) => key.startsWith('home'))
  expect([ofCluster, await told()]).toEqual([['home finding.snapshot-late'], 0])
  await look(3, first)
  await look(4, first)
  expect(await told()).toBe(1)
  await look(0, first) // A snapshot was taken, so the warning clears.
  await look(3, first)
  expect(await told()).toBe(2)
})
