import { expect, it } from 'vitest'
import { readEvents } from '../../../packages/coordinator/src/store/events.ts'
import { readRecentOrders } from '../../../packages/coordinator/src/store/orders.ts'
import { readDatabaseDigest } from '../../../packages/coordinator/src/store/recovery-marks.ts'
import { startFrequentBackups } from './frequent-backups.ts'
import { MINUTE } from './specs.ts'

it('scheduled volume backups and their copies leave nothing in the database, and a requested one an event', async () => {
  await using claims = await startFrequentBackups(3)
  const { site, backUpAfter } = claims
  const { db } = site.coordinator.context
  const read = async () => ({
    orders: (await readRecentOrders(db, 0)).filter(({ endedAt }) => endedAt !== null).length,
    events: (await readEvents(db, 0, 1000)).length,
    digest: await readDatabaseDigest(db),
  })
  for (let round = 0; round < 2; round += 1) await backUpAfter(15 * MINUTE)
  const before = await read()
  for (let round = 0; round < 4; round += 1) await backUpAfter(15 * MINUTE)
  expect(await read()).toEqual(before)

  await site.api('POST /api/v1/clusters/edge/volumes/backup', { claims: ['shop/data-1'] })
  await site.settle()
  expect((await readEvents(db, 0, 1000)).slice(before.events)).toMatchObject([
    { cluster: 'edge', said: { code: 'volumes.backed-up', args: { claim: 'shop/data-1' } } },
  ])
})
