import { SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { useSite } from '../../kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { digestOf } from '../../../packages/coordinator/src/automation/rollouts/specs/params.ts'
import { readClusters } from '../../../packages/coordinator/src/store/clusters.ts'
import { upgradeSpecDigests } from '../../../packages/coordinator/src/store/upgrade-spec-digests.ts'

const fixture = useSite()

it("an open rollout of an earlier release still recognises its cluster's spec", async () => {
  await fixture.approve(await fixture.forecast(SMALL_SPEC))
  const { db, state } = fixture.coordinator.context
  const { volumeBackups: _backups, applicationHealth: _health, ...old } = state.clusters.get('home').spec
  await db
    .updateTable('cluster')
    .set({ spec: JSON.stringify(old), json_version: 2 })
    .execute()
  await db.insertInto('rollout').values({ id: 'r', created_at: 1, body: '{}', json_version: 2 }).execute()
  const body = JSON.stringify({ params: { base: digestOf(old) } })
  await db
    .insertInto('rollout_item')
    .values({ rollout_id: 'r', name: 'home', state: 'pending', body, json_version: 2 })
    .execute()

  await upgradeSpecDigests(db, digestOf)
  const [{ spec }] = await readClusters(db)
  const [item] = await db.selectFrom('rollout_item').select('body').execute()
  expect(digestOf(spec)).not.toBe(digestOf(old))
  expect(JSON.parse(item.body)).toEqual({ params: { base: digestOf(spec) } })
})
