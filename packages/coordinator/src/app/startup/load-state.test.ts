import { enrolThreeServersAndWorker } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { loadFleetState } from './load-state.ts'

const site = useSite(enrolThreeServersAndWorker)

it('loads every host as offline since startup', async () => {
  const { db, backups } = site.coordinator.context
  const { hosts, live } = await loadFleetState(db, 5_000, backups)
  expect([...live.keys()].toSorted()).toEqual([...hosts.keys()].toSorted())
  expect(new Set([...live.values()].map((one) => JSON.stringify(one)))).toEqual(
    new Set([JSON.stringify({ online: false, onlineAt: 5_000, clockOffsetMs: null })]),
  )
  expect(hosts.size).toBeGreaterThan(0)
})
