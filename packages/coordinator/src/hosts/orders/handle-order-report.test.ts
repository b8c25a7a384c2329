import { restartCoordinatorWith } from '@drover/test/kit/coordinator/restore-backup.ts'
import { processOrders } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { readRun } from '../../store/runs.ts'

const fixture = useSite()

it("a step's success doesn't rewrite its run, and a restarted coordinator still counts it once", async () => {
  const id = await fixture.startRun()
  const { coordinator, site } = fixture
  const runHosts = async (): Promise<void> => {
    for (const host of site.hosts) await processOrders(coordinator, host, site.nodes)
    coordinator.clock.advance(1000)
  }
  const readRuns = () => {
    const { runs, recentRuns, specRuns } = fixture.coordinator.context.state
    return [runs.get('home'), recentRuns.get('home')?.[0], specRuns.get('home')]
  }
  // The second round stores the successes of the first.
  for (let round = 0; round < 2; round += 1) await coordinator.plan().then(runHosts).then(runHosts)
  const stored = await readRun(coordinator.context.db, id)
  const before = readRuns()
  const [storedCount, count] = [stored, before[0]].map((run) =>
    Object.values(run?.attempts ?? {}).reduce((sum, { done }) => sum + done, 0),
  )
  expect(count).toBe(fixture.ledger().length)
  expect(storedCount).toBeGreaterThan(0)
  expect(storedCount).toBeLessThan(fixture.ledger().length)

  await restartCoordinatorWith(fixture)
  expect(readRuns()).toEqual(before)
})
