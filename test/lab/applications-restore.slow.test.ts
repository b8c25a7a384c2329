// These tests are outside a `describe`, so that each runs although an earlier one has failed.
import { beforeAll, expect, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { CLAIMS, DATABASE_CLAIM } from './applications/writes.ts'
import {
  createSnapshot,
  pasteDumpLine,
  restoreDeletedIngresses,
  restoreSnapshot,
  restoreVolume,
} from './drover/application-operations.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { skipOrFail } from './skip-or-fail.ts'

const isSkipped = skipOrFail() || skipWithoutApplications('applications-restore')
const state = {} as { site: ApplicationSite; snapshotBeforeMove: string }

beforeAll(async () => {
  state.site = await openApplicationSite('applications', ['one', 'two', 'three', 'four'])
  return state.site.tour.close
}, 1_800_000)

test.skipIf(isSkipped)(
  'on etcd, a restored snapshot brings back deleted Ingresses on every host',
  async () => {
    const { site } = state
    expect(await site.judge(() => restoreDeletedIngresses(site))).toEqual([])
  },
)

test.skipIf(isSkipped)('the advised dump restores 1,000 users under a connected client', async () => {
  const { site } = state
  const users = Array.from({ length: 1000 }, () => 'users' as const)
  const attempts = await site.client.write(site.tour.lab.host('one').address, users)
  expect(attempts.filter(({ isAcknowledged }) => !isAcknowledged)).toEqual([])
  await pasteDumpLine(site)
  await site.type(`drover volume backup home ${DATABASE_CLAIM}`)
  const [late] = await site.client.write(site.tour.lab.host('one').address, ['users'])
  expect(await site.judge(() => restoreVolume(site, DATABASE_CLAIM))).toEqual([])
  // The client forgets a write that the check has found gone.
  expect([late?.isAcknowledged, [...site.client.acknowledged].includes(late)]).toEqual([true, false])
})

test.skipIf(isSkipped)('moved claims lose no write, and Helm and kubectl still manage them', async () => {
  const { site } = state
  state.snapshotBeforeMove = await createSnapshot(site)
  const move = `drover volume move home ${CLAIMS.join(' ')} --onto four --yes --wait`
  expect(
    await site.judge(async () => {
      await site.type(move)
    }),
  ).toEqual([])
})

test.skipIf(isSkipped)('a snapshot from before the move loses no write since then', async () => {
  const { site, snapshotBeforeMove } = state
  expect(
    await site.judge(async () => {
      await restoreSnapshot(site, snapshotBeforeMove)
    }),
  ).toEqual([])
})
