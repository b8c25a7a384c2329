import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { commit } from '../fleet/commit.ts'
import { emitEarlyWarnings } from './emit-early-warnings.ts'
import { readEvents } from '../store/events.ts'

const site = useSite()

it('emits a lasting warning once, and again only after it has cleared and come back', async () => {
  await site.startRun()
  await site.until('done')
  const { context } = site.coordinator
  const cluster = context.state.clusters.get('home')
  if (cluster === undefined) throw new Error('there is no cluster')
  const snapshots = { schedule: '0 */6 * * *', timeZone: 'UTC', keep: 3 }
  await commit(context, { clusters: [{ ...cluster, spec: { ...cluster.spec, snapshots } }] })
  const poll = (
    days: number,
    before: Parameters<typeof emitEarlyWarnings>[1],
  ): ReturnType<typeof emitEarlyWarnings> =>
    emitEarlyWarnings({ ...context, now: () => context.now() + days * 86_400_000 }, before)
  const countEvents = async (): Promise<number> =>
    (await readEvents(context.db, 0, 10_000)).filter(
      ({ said: message }) => message.code === 'finding.snapshot-late',
    ).length

  const first = await poll(3, new Map())
  const ofCluster = [...first.keys()].filter((key) => key.startsWith('home'))
  expect([ofCluster, await countEvents()]).toEqual([['home finding.snapshot-late'], 0])
  await poll(3, first)
  await poll(4, first)
  expect(await countEvents()).toBe(1)
  await poll(0, first) // A snapshot was taken, so the warning clears.
  await poll(3, first)
  expect(await countEvents()).toBe(2)
})
