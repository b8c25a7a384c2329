import { afterEach, beforeEach, expect, it } from 'vitest'
import { NO_FIREWALL } from '@drover/protocol'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolServerAndWorker } from '@drover/test/kit/coordinator/drive.ts'
import { flushHostReports } from '../fleet/host-reports.ts'
import type { Db } from './db.ts'

const fixture = {} as { coordinator: TestCoordinator }
beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
})
afterEach(() => fixture.coordinator.remove())

/** Removes a fact from the stored hosts, as if an older version had written them. */
const deleteStoredFact = async (db: Db, name: string): Promise<void> => {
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
])('fills in the default for the %s fact in rows stored by an older version', async (name, defaultValue) => {
  const {
    hosts: [host],
  } = await enrolServerAndWorker(fixture.coordinator)
  await flushHostReports(fixture.coordinator.context)
  await deleteStoredFact(fixture.coordinator.context.db, name)
  await fixture.coordinator.stop()
  const { root, clock } = fixture.coordinator
  fixture.coordinator = await startTestCoordinator({ root, clock })
  expect(fixture.coordinator.context.state.hosts.get(host.id)?.facts?.value.facts).toMatchObject({
    binary: null,
    [name]: defaultValue,
  })
})
