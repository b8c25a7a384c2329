import { sql } from 'kysely'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost, tellFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readHosts } from './store/hosts.ts'
import { flushHostReports, storeTold } from './store-told.ts'

const HOSTS = [1, 2, 3].map((number) =>
  makeScriptedHost({ name: `node-${String(number)}`, ip: `10.0.0.1${String(number)}` }),
)
const world = {} as { coordinator: TestCoordinator; commits: number }

beforeEach(async () => {
  world.coordinator = await startTestCoordinator({ onCommit: () => void (world.commits += 1) })
  for (const host of HOSTS) await enrolHost(world.coordinator, host)
  await storeTold(world.coordinator.context)
  world.commits = 0
})
afterEach(() => world.coordinator.remove())

/** Has every host report changed facts. */
const tellNews = async (brand: string): Promise<void> => {
  for (const host of HOSTS) {
    host.facts = { ...host.facts, config: { text: brand, overridden: {} } }
    await tellFacts(world.coordinator, host, {})
  }
}
const stored = async (): Promise<readonly string[]> =>
  (await readHosts(world.coordinator.context.db)).map(({ facts }) => JSON.stringify(facts?.value.facts))
const known = (): readonly string[] =>
  [...world.coordinator.context.world.hosts.values()].map(({ facts }) => JSON.stringify(facts?.value.facts))

describe('buffered host reports', () => {
  it('applies reports in memory immediately and stores them all in one commit', async () => {
    const before = await stored()
    for (const word of ['a', 'b', 'c']) await tellNews(word)
    expect([world.commits, await stored()]).toEqual([0, before])
    expect(known()).not.toEqual(before)
    await storeTold(world.coordinator.context)
    expect(await stored()).toEqual(known())
    const { commits } = world
    await storeTold(world.coordinator.context)
    expect([commits, world.commits]).toEqual([2, 2]) // The hook is called before and after each commit.
  })

  it('flushes reports when the coordinator stops', async () => {
    await tellNews('a')
    await flushHostReports(world.coordinator.context, AbortSignal.abort())
    expect(await stored()).toEqual(known())
  })

  it('keeps reports queued until a full disk has space again', async () => {
    const { context } = world.coordinator
    const pragma = (text: string): Promise<unknown> => sql.raw(`PRAGMA ${text}`).execute(context.db)
    const { rows } = (await pragma('page_count')) as { readonly rows: readonly { page_count: number }[] }
    await pragma(`max_page_count = ${String(rows[0]?.page_count)}`)
    await tellNews('x'.repeat(1_000_000))
    await storeTold(context)
    expect(await stored()).not.toEqual(known())
    await pragma('max_page_count = 1000000')
    await storeTold(context)
    expect(await stored()).toEqual(known())
  })
})
