import { afterEach, beforeEach, expect, it } from 'vitest'
import { NO_FIREWALL } from '@drover/protocol'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolSite } from '@drover/test/kit/coordinator/drive.ts'
import { storeTold } from '../store-told.ts'
import type { Db } from './db.ts'

const world = {} as { coordinator: TestCoordinator }
beforeEach(async () => {
  world.coordinator = await startTestCoordinator()
})
afterEach(() => world.coordinator.remove())

/** Removes a fact from the stored hosts, as if an older version had written them. */
const forget = async (db: Db, name: string): Promise<void> => {
  for (const { id, facts } of await db.selectFrom('host').select(['id', 'facts']).execute()) {
    const stored = JSON.parse(facts ?? '') as { value: { facts: Record<string, unknown> } }
    Reflect.deleteProperty(stored.value.facts, name)
    await db
      .updateTable('host')
      .set({ facts: JSON.stringify(stored) })
      .where('id', '=', id)
      .execute()
  }
}

it.each([
  ['snapshots', []],
  ['firewall', NO_FIREWALL],
])('fills in the default for the %s fact in rows stored by an older version', async (name, without) => {
  const {
    hosts: [host],
  } = await enrolSite(world.coordinator)
  await storeTold(world.coordinator.context)
  await forget(world.coordinator.context.db, name)
  await world.coordinator.stop()
  const { root, clock } = world.coordinator
  world.coordinator = await startTestCoordinator({ root, clock })
  expect(world.coordinator.context.world.hosts.get(host.id)?.facts?.value.facts).toMatchObject({
    binary: null,
    [name]: without,
  })
})
