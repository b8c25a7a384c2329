import { sql } from 'kysely'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost, reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { isOnPostgres } from '@drover/test/kit/postgres/test-databases.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readHosts } from '../store/hosts.ts'
import { flushHostReportsTask, flushHostReports } from './host-reports.ts'

const HOSTS = [1, 2, 3].map((number) =>
  makeScriptedHost({ name: `node-${String(number)}`, ip: `10.0.0.1${String(number)}` }),
)
const fixture = {} as { coordinator: TestCoordinator; commits: number }

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator({ onCommit: () => void (fixture.commits += 1) })
  for (const host of HOSTS) await enrolHost(fixture.coordinator, host)
  await flushHostReports(fixture.coordinator.context)
  fixture.commits = 0
})
afterEach(() => fixture.coordinator.remove())

/** Has every host report changed facts. */
const reportChange = async (brand: string): Promise<void> => {
  for (const host of HOSTS) {
    host.facts = { ...host.facts, config: { text: brand, overridden: {} } }
    await reportFacts(fixture.coordinator, host, {})
  }
}
const stored = async (): Promise<readonly string[]> =>
  (await readHosts(fixture.coordinator.context.db)).map(({ facts }) => JSON.stringify(facts?.value.facts))
const inMemory = (): readonly string[] =>
  [...fixture.coordinator.context.state.hosts.values()].map(({ facts }) => JSON.stringify(facts?.value.facts))

describe('buffered host reports', () => {
  it('host reports are applied in memory immediately and flushed to the database in one commit', async () => {
    const before = await stored()
    for (const text of ['a', 'b', 'c']) await reportChange(text)
    expect([fixture.commits, await stored()]).toEqual([0, before])
    expect(inMemory()).not.toEqual(before)
    await flushHostReports(fixture.coordinator.context)
    expect(await stored()).toEqual(inMemory())
    const { commits } = fixture
    await flushHostReports(fixture.coordinator.context)
    expect([commits, fixture.commits]).toEqual([2, 2]) // Two hook calls are one commit, because the hook runs before and after each.
  })

  it('flushes reports when the coordinator stops', async () => {
    await reportChange('a')
    await flushHostReportsTask(fixture.coordinator.context, AbortSignal.abort())
    expect(await stored()).toEqual(inMemory())
  })

  it.skipIf(isOnPostgres())('keeps reports queued until a full disk has space again', async () => {
    const { context } = fixture.coordinator
    const pragma = (text: string): Promise<unknown> => sql.raw(`PRAGMA ${text}`).execute(context.db)
    const { rows } = (await pragma('page_count')) as { readonly rows: readonly { page_count: number }[] }
    await pragma(`max_page_count = ${String(rows[0]?.page_count)}`)
    await reportChange('x'.repeat(1_000_000))
    await flushHostReports(context)
    expect(await stored()).not.toEqual(inMemory())
    await pragma('max_page_count = 1000000')
    await flushHostReports(context)
    expect(await stored()).toEqual(inMemory())
  })
})
